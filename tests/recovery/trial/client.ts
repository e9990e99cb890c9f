/**
 * A browser's client, whose server is a replica of the troubled site.
 *
 * @module
 */
import type { ByKey, Node } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import type { AnyStateMachine } from "xstate";
import { getOrInsert } from "../../../src/wire/built_ins.ts";
import type { Cluster, Life } from "./cluster.ts";

export interface Tab {
  ask(): Promise<unknown>;
  close(): void;
}

function apiOf({ node, clock }: Life) {
  return serve(
    node as unknown as Node<{ sink0: ByKey<AnyStateMachine> }>,
    {
      sink0: {
        events: ["hop"],
        authorize: () => true,
        view: { snapshot: ({ context }) => ({ count: context.ids.length }) },
      },
      // The client gets these failures too.
    },
    { clock, onError: () => {} },
  );
}

type Api = ReturnType<typeof apiOf>;

export function openTab(cluster: Cluster): Tab {
  const { clock, random } = cluster.sim.host("10.0.0.98");
  const apis = new Map<Life, Api>();
  const client = connect<Api>("http://localhost/api", {
    clock,
    random,
    fetch(url, init): Promise<Response> {
      const life = cluster.victims[0]!.life!;
      if (life.ended.signal.aborted) {
        return Promise.reject(new TypeError("Failed to fetch"));
      }
      return getOrInsert(apis, life, () => apiOf(life))(new Request(url, init));
    },
  });
  // Only the stream can show this actor's changes, since the tab sends it nothing.
  client.actor("sink0", "seen").subscribe(() => cluster.beat("client"));
  return {
    ask: () =>
      client.actor("sink0", "tab").ask(
        { type: "hop", id: "" },
        { timeoutMs: 10_000 },
      ),
    close: () => client.close(),
  };
}
