import assert from "node:assert/strict";
import { Cluster } from "../postpone/cluster.ts";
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
