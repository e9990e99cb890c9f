/**
 * Simulated nodes that keep recent events, and their HTTP routes.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  type Endpoint,
  type Node,
  type NodeSettings,
  startNode,
} from "rookery";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
// Loaded here, because simulated time would pass while a node loads them.
import "../../../src/http/rest.ts";
import "../../../src/inspector/node/inspector.ts";
import type { RecentAnswer } from "../../../src/protocol/recent.ts";
import { users } from "../../http/rest_world.ts";

export const reader = `Bearer ${users.read_token}`;
export const superuser = `Basic ${
  btoa(`${users.superuser.username}:${users.superuser.password}`)
}`;

export class Cluster {
  readonly sim: ReturnType<typeof simulation>;
  readonly log: string[] = [];
  readonly #nodes: Node[] = [];

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  /** Starts `a@10.0.0.1`, then `b@10.0.0.2` and so on, each connected to the first. */
  async start(
    settings: NodeSettings = { recent_events: true },
    start = startNode,
  ): Promise<Node> {
    const { sim } = this, at = this.#nodes.length, address = `10.0.0.${at + 1}`;
    const http = {
      listen(own: Endpoint, handlers: { listening(own: Endpoint): void }) {
        sim.clock.setTimeout(() => handlers.listening(own), 0);
        // Without an answer to its probes, the node would warn after two seconds.
        const probe = (accepted: () => void): void =>
          void sim.clock.setTimeout(accepted, 0);
        return { probe, close() {} };
      },
      settled: () => Promise.resolve(),
    };
    const warn = (line: string) => void this.log.push(line);
    const node = await sim.settle(
      start(
        {
          name: `${"abcd"[at]}@${address}`,
          topologies: {},
          distribution: { cookie: "test" },
          ...at === 0 && { http: { ...users, port: 8080, local_token: false } },
          ...settings,
        },
        { ...sim.host(address), http, warn },
      ),
    );
    this.#nodes.push(node);
    if (at > 0) await sim.settle(node.connect(this.#nodes[0]!.name));
    return node;
  }

  readonly send = (request: Request): Promise<Response> =>
    this.sim.settle(
      this.#nodes[0]!.http!.fetch(request, {
        address: "127.0.0.1",
        port: 50_000,
      }),
    );

  request(
    authorization: string,
    query: string,
    body?: object,
  ): Promise<Response> {
    return this.send(
      new Request(`http://127.0.0.1:8080/inspector/${query}`, {
        headers: {
          ...authorization && { authorization },
          "content-type": "application/json",
        },
        ...body && { method: "POST", body: JSON.stringify(body) },
      }),
    );
  }

  async search(
    text: string,
    more: Record<string, string> = {},
  ): Promise<RecentAnswer> {
    const response = await this.request(
      reader,
      `recent?${new URLSearchParams({ text, ...more })}`,
    );
    assert.equal(response.status, 200);
    return await response.json();
  }

  /** Such as `b order/1 pay handled`. */
  async lines(text: string, more?: Record<string, string>): Promise<string[]> {
    const { events } = await this.search(text, more);
    return events.map((it) =>
      `${it.node[0]} ${it.actor} ${it.type} ${it.outcome}`
    );
  }

  async switch(on: boolean): Promise<unknown> {
    const response = await this.request(superuser, "recent", { on });
    assert.equal(response.status, 200);
    return await response.json();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) await this.sim.settle(node.stop());
  }
}

export const kinds = ["named", "keyed", "saved", "durable"] as const;

/** Spawns a machine with this config, or hosts it and returns its key `1`. */
export function startActor(
  node: Node,
  kind: typeof kinds[number],
  name: string,
  config: object,
): any {
  const machine = createMachine(config);
  if (kind === "named") return node.spawn(name, machine);
  const options = {
    keyed: { store: false },
    saved: { store: { everyMs: 1_000 } },
    durable: {},
  };
  node.host(name, machine, options[kind] as any);
  return node.actor(name, "1");
}
