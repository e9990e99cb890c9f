// Actors keep their callers' async contexts for a while. That must not keep the bodies of finished requests in memory.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { createMachine, fromCallback, fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { eventually } from "../support/eventually.ts";
import { liveMb } from "../support/heap.ts";

Deno.test("saved actors free their requests, unless a timer was set within one", async () => {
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
      () => n % 2 ? add("plain") : request.run(undefined, add, "timed"),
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
