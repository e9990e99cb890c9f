// An actor that a request has called must not keep the request's `AsyncLocalStorage` in memory.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { createMachine, fromCallback, fromPromise, raise } from "xstate";
import { type Node, startNode } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { simulationWithContexts } from "../node/tenant_stage.ts";
import { eventually } from "../support/eventually.ts";
import { liveMb } from "../support/heap.ts";
import { sampleOf } from "../support/sim_scenario.ts";

Deno.test("saved actors free their requests, even if a timer was set within one", async () => {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  const request = new AsyncLocalStorage<object | undefined>(),
    bodies: WeakRef<object>[] = [];
  const on = { add: { actions() {} } }, options = { store: { everyMs: 100 } };
  node.host("plain", createMachine({ on }), options);
  node.host(
    "timed",
    createMachine({ on, after: { 3_600_000: on.add } }),
    options,
  );
  function handle(): Promise<unknown> {
    const body = {}, n = bodies.push(new WeakRef(body));
    const add = (type: string) =>
      node.actor(type, String(n)).ask({ type: "add" }, { timeoutMs: 60_000 });
    return request.run(
      body,
      () => n % 2 ? add("plain") : add("timed"),
    );
  }
  while (bodies.length < 400) {
    await Promise.all(Array.from({ length: 50 }, handle));
  }
  await liveMb();
  const kept = bodies.filter((body) => body.deref()).length;
  assert.ok(kept < 100, `${kept} of 400 bodies are still in memory`);
});

Deno.test("neither a finished promise nor an idle callback of a saved actor keeps its request", async () => {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  const request = new AsyncLocalStorage<object>(),
    bodies: WeakRef<object>[] = [];
  let finished = 0;
  const cart = createMachine({
    invoke: [
      { src: fromCallback(() => {}) },
      {
        src: fromPromise(() => Promise.resolve()),
        onDone: { actions: () => void finished++ },
      },
    ],
    on: { add: { actions() {} } },
  });
  node.host("cart", cart, { store: { everyMs: 100 } });
  await Promise.all(Array.from({ length: 40 }, () => {
    const body = {}, key = String(bodies.push(new WeakRef(body)));
    return request.run(
      body,
      () => node.actor("cart", key).ask({ type: "add" }, { timeoutMs: 60_000 }),
    );
  }));
  await eventually(() => assert.equal(finished, 40));
  await liveMb();
  const kept = bodies.filter((body) => body.deref()).length;
  assert.ok(kept < 10, `${kept} of 40 bodies are still in memory`);
});

const act = { actions() {} };
const later = {
  actions: raise({ type: "ring" }, { delay: ({ event }) => Object(event).ms }),
};

const session = createMachine({
  on: { later, ring: act, listen: ".listening", connect: ".connecting" },
  initial: "new",
  states: {
    new: {},
    connecting: {
      invoke: {
        src: fromPromise(() => Promise.resolve()),
        onDone: "listening",
      },
    },
    listening: {
      invoke: { src: fromCallback(({ receive }) => receive(() => {})) },
    },
  },
});

type Call = (node: Node, key: string) => Promise<unknown>;

const asking =
  (
    type: string,
    event: { type: string; ms?: number },
    sharedKey?: string,
  ): Call =>
  (node, key) => node.actor(type, sharedKey ?? key).ask(event);

/** What each request does. */
const uses: readonly (readonly [what: string, call: Call])[] = [
  [
    "spawned actors",
    (node, key) => node.spawn(`session-${key}`, session).ask({ type: "ring" }),
  ],
  ["the callbacks of saved actors", asking("saved", { type: "listen" })],
  [
    "saved promises that a callback has replaced",
    asking("saved", { type: "connect" }),
  ],
  [
    "the fired timers of keyed actors",
    asking("keyed", { type: "later", ms: 500 }),
  ],
  [
    "the fired timers of saved actors",
    asking("saved", { type: "later", ms: 500 }),
  ],
  [
    "the fired timers of unloaded durable actors",
    asking("durable", { type: "later", ms: 500 }),
  ],
  [
    "the distant timers of unloaded durable actors",
    asking("durable", { type: "later", ms: 86_400_000 }),
  ],
  [
    "the many timers of one saved actor",
    asking("saved", { type: "later", ms: 3_600_000 }, "stock"),
  ],
  [
    "the many timers of one durable actor",
    asking("busy", { type: "later", ms: 3_600_000 }, "stock"),
  ],
];

for (const [what, call] of sampleOf("uses of requests", uses, 3)) {
  Deno.test(`${what} keep no requests in memory`, async () => {
    const sim = simulationWithContexts(),
      durable = { store: new MemoryStore() };
    const node = await sim.settle(
      startNode(
        { topologies: {}, warnings: false, durable },
        sim.host("10.0.0.1"),
      ),
    );
    node.host("keyed", session, { store: false });
    node.host("saved", session, { store: { everyMs: 100 } });
    for (const type of ["durable", "busy"]) node.host(type, session);
    // Its callback keeps this actor in memory.
    await sim.settle(node.actor("busy", "stock").ask({ type: "listen" }));
    const request = new AsyncLocalStorage<object>(),
      bodies: WeakRef<object>[] = [];
    await sim.settle(
      Promise.all(Array.from({ length: 100 }, () => {
        const body = {}, key = String(bodies.push(new WeakRef(body)));
        return request.run(body, call, node, key);
      })).then(() => {}),
    );
    await sim.advanceAsync(60_000);
    await liveMb();
    const kept = bodies.filter((body) => body.deref()).length;
    await sim.settle(node.stop());
    // The garbage collector may miss a few.
    assert.ok(kept <= 5, `${kept} of 100 bodies are still in memory`);
  });
}
