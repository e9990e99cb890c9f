import assert from "node:assert/strict";
import { Cluster } from "../postpone/cluster.ts";
import { intercepted } from "../support/store_link.ts";
import { type Add, handwritten, withHandlers } from "./counters.ts";

const asks = 20;

/** Counts the calls of each method of the store during some asks to a loaded durable actor. */
async function callsOf(machineOf: typeof handwritten, type: Add) {
  let calls: Record<string, number> = {};
  await using cluster = new Cluster("durable", {
    link: (store) =>
      new Proxy(store, {
        get(target, name: string) {
          const member = Reflect.get(target, name);
          if (typeof member !== "function") return member;
          return (...given: unknown[]) => {
            calls[name] = (calls[name] ?? 0) + 1;
            return member.apply(target, given);
          };
        },
      }),
  });
  const node = await cluster.start({ topologies: {} });
  // With a promise that has settled already, microtasks would decide whether the caller must fetch its answer from the store.
  const one = () => cluster.sleep(5).then(() => 1);
  cluster.host(node, machineOf(0, one));
  const actor = cluster.actorAt(node);
  await cluster.settle(actor.ask({ type }));
  calls = {};
  for (let sum = 2; sum <= asks + 1; sum++) {
    assert.equal(await cluster.settle(actor.ask({ type })), sum);
  }
  return { ...calls };
}

for (const [type, commits] of [["now", 1], ["later", 2]] as const) {
  const what = type === "now" ? "a handler" : "work without a step";
  Deno.test(`${what} takes the same commits and reads as a handwritten machine`, async () => {
    const calls = await callsOf(withHandlers, type);
    assert.deepEqual(calls, await callsOf(handwritten, type));
    assert.equal(calls.append, commits * asks);
  });
}

Deno.test("work without a step writes no journal when another node continues it", async () => {
  let writes = 0, runs = 0;
  await using cluster = new Cluster("durable", {
    link: (store) =>
      intercepted(store, (call, method) => {
        if (String(method) === "writeLogs") writes++;
        return call();
      }),
  });
  const machine = withHandlers(
    0,
    () => ++runs === 1 ? new Promise(() => {}) : Promise.resolve(1),
  );
  const settings = { topologies: {}, drain_ms: 0 };
  const first = await cluster.start(settings);
  cluster.host(first, machine);
  await cluster.settle(cluster.actorAt(first).enqueue({ type: "later" }));
  await cluster.advance(500);
  await cluster.stop(first);
  const second = await cluster.start(settings);
  cluster.host(second, machine);
  const sum = await cluster.settle(
    cluster.actorAt(second).ask({ type: "now" }),
  );
  assert.deepEqual({ sum, runs, writes }, { sum: 2, runs: 2, writes: 0 });
});
