/**
 * Runs a machine as each of the four kinds of actor, on simulated nodes.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import type { NodeSettings } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import type { Nodes } from "../../keyed/rooms.ts";
import { connecting } from "../../support/sim_distribution.ts";

export const kinds = ["named", "keyed", "saved", "durable"] as const;

export type Kind = typeof kinds[number];

const stores = {
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

export function withStore(): NodeSettings {
  const durable = { store: new MemoryStore() };
  return { ...connecting(), warnings: false, durable };
}

/** Returns the actor `name`, or its key `1`. */
export function run(
  node: any,
  kind: Kind,
  machine: unknown,
  options: object = { freeze: true },
  name = "board",
): any {
  if (kind === "named") return node.spawn(name, machine, options);
  node.host(name, machine, { ...stores[kind], ...options });
  return node.actor(name, "1");
}

/** Serves `board` on a node, and returns a client's handle of it. */
export function openPage(
  all: Nodes,
  node: any,
  kind: Kind,
  view: (snapshot: any) => object,
): Disposable & { readonly actor: any } {
  const { clock } = all.sim.host("10.0.0.99"), spawned = kind === "named";
  const board = { spawned, events: ["edit"], authorize: () => true, view };
  const api = serve(node, { board } as any, { clock });
  const client: any = connect("http://localhost/api", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  return {
    actor: spawned ? client.actor("board") : client.actor("board", "1"),
    [Symbol.dispose]: () => client.close(),
  };
}
