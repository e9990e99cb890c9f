/**
 * All clients of three servers return at once after an outage. Their session store answers one lookup after the other, and
 * twice as many as reauthorizing needs. A full run has 3,000 clients.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";
import { metricsOf } from "./raw_client.ts";
import { numbers } from "./room.ts";

const CLIENTS = isFullRun ? 3_000 : 300, LOOKUP_MS = 60_000 / CLIENTS / 2;

async function storm(
  seed: number,
  socket: boolean,
  hook: string,
): Promise<void> {
  // Each real client has its own window. In a shared one, adding a listener takes longer with each client.
  using undo = new DisposableStack();
  const { addEventListener, removeEventListener } = globalThis;
  undo.defer(() =>
    Object.assign(globalThis, { addEventListener, removeEventListener })
  );
  globalThis.addEventListener = globalThis.removeEventListener = () => {};
  const sim = simulation({ seed }), { clock } = sim.host("10.0.0.9");
  const { random } = sim;
  const nodes: any[] = [];
  for (const n of [1, 2, 3]) {
    nodes.push(
      await sim.settle(startNode({ topologies: {} }, sim.host(`10.0.0.${n}`))),
    );
    nodes.at(-1).host("room", createMachine({}), { store: false });
  }
  let freeAtMs = 0;
  function lookUp(result: unknown): Promise<unknown> {
    freeAtMs = Math.max(freeAtMs, clock.nowMs()) + LOOKUP_MS;
    return new Promise((go) =>
      clock.setTimeout(() => go(result), freeAtMs - clock.nowMs())
    );
  }
  function start(isBack: boolean): any[] {
    const from = (name: string, result: unknown): any =>
      isBack && name === hook ? lookUp(result) : result;
    const room = {
      events: [],
      authorize: () => from("authorize", true),
      view: () => ({ isBack }),
    };
    const identify = ({ headers }: Request) =>
      from("identify", headers.get("cookie"));
    return nodes.map((node) =>
      serve(node, { room } as any, { clock, socket, identify, onError() {} })
    );
  }
  let apis = start(false);
  const balance = () => apis[Math.floor(random.next() * 3)];

  function open(cookie: string) {
    /** Each stream has a new connection. Other requests use that of the latest. */
    let api: any;
    function fetch(url: string, init: RequestInit): Promise<Response> {
      if (url.endsWith("/stream")) api = balance();
      const headers = { cookie, "content-type": "application/json" };
      return api?.(new Request(url, { ...init, headers, signal: null })) ??
        Promise.reject(new TypeError("No connection"));
    }
    class WebSocket extends EventTarget {
      readonly #arrive = (event: Event) =>
        queueMicrotask(() => this.dispatchEvent(event));
      readonly #end = balance()?.accept({
        send: (data: string) =>
          this.#arrive(new MessageEvent("message", { data })),
        close: () => this.#arrive(new Event("close")),
      }, new Request("http://localhost/api/socket", { headers: { cookie } })) ??
        this.#arrive(new Event("close"));
      send = (data: string) => queueMicrotask(() => this.#end.message(data));
      close = () => queueMicrotask(() => this.#end?.close());
    }
    const client = connect<any>(
      "http://localhost/api",
      { clock, random, fetch, WebSocket } as any,
    );
    const room: any = client.actor("room", "1");
    room.subscribe({});
    const isBack = () =>
      room.getSnapshot()?.isBack && !room.error &&
      client.connection.getSnapshot().status === "connected";
    return { client, isBack };
  }

  const clients = numbers(CLIENTS).map((n) => open(`user${n}`));
  await sim.advanceAsync(2_000);
  for (const api of apis.splice(0)) api.close();
  await sim.advanceAsync(5_000);
  apis = start(true);
  const missing: number[] = [];
  let waiting = 0;
  for (const _ of numbers(isFullRun ? 36 : 15)) {
    await sim.advanceAsync(10_000);
    missing.push(clients.filter(({ isBack }) => !isBack()).length);
    waiting += metricsOf(nodes[0], "rookery_serve_waiting_calls")[hook]!;
  }
  if (isFullRun) console.log(`Missing every 10 s: ${missing.join(" ")}`);
  assert(waiting > 0, "The store was never overloaded");
  assert(
    missing.slice(11).every((count) => count === 0),
    `Missing every 10 s: ${missing.join(" ")}`,
  );
  for (const { client } of clients) client.close();
  for (const node of nodes) await sim.settle(node.stop());
}

for (const socket of someOf("transports of a storm", [false, true])) {
  for (const hook of someOf(`storm ${socket}`, ["identify", "authorize"])) {
    scenario(
      `clients on ${
        socket ? "sockets" : "event streams"
      } are back within two minutes and stay, with a queue behind ${hook}`,
      (seed) => storm(seed, socket, hook),
      { count: 1 },
    );
  }
}
