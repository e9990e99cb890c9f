/**
 * A grant whose work hasn't started holds up its queue only while that work may still start, and only for a rate.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import type { WorkPolicy } from "../../src/api/durable_work.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import type { Append } from "../../src/ports/store.ts";
import { failure, type Fault, intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

const work = { pay: { rate: { count: 1, perMs: 60_000 } } };

/** Creates the job `a`, which has a promise that never ends, and misses a timer while its grant is stored. Its later appends pass through `later`. */
async function withLateGrant(
  replicas: Replicas,
  later: Fault = (call) => call(),
  policy: WorkPolicy = work.pay,
) {
  const { sim } = replicas, starts: string[] = [];
  let isGranted = false;
  const store = intercepted(replicas.store, async (call, method, [batch]) => {
    const own = method === "append" &&
      (batch as Append[]).find(({ id }) => id === "job/a");
    if (!own) return await call();
    if (isGranted) return await later(call);
    const answer = await call();
    if (own.commit?.tickets?.[0]?.lease) {
      isGranted = true;
      await new Promise<void>((done) => sim.clock.setTimeout(done, 2_000));
    }
    return answer;
  });
  const pay = fromPromise(({ input }: { input: string }) =>
    Promise.resolve(starts.push(input))
  );
  const hold = fromPromise(({ input }: { input: string }) =>
    input === "a" ? new Promise<void>(() => {}) : Promise.resolve()
  );
  const machineOf = (state: string) =>
    createMachine(
      {
        context: ({ input }) => ({ key: input as string }),
        invoke: [
          { src: "pay", input: ({ context }) => context.key },
          { src: "hold", input: ({ context }) => context.key },
        ],
        initial: state,
        states: { [state]: { after: { 500: "late" } }, late: {} },
      },
      { actors: { pay, hold } },
    );
  const node = await replicas.start(store);
  node.host("job", machineOf("early"), { work: { pay: policy } });
  const create = (key: string) =>
    sim.settle(node.actor("job", key).create(key));
  await create("a");
  await sim.advanceAsync(100);
  assert(isGranted);
  return { node, machineOf, create, starts };
}

Deno.test("a queue goes on if the store refuses the missed timer for which a grant waits", async () => {
  await using replicas = new Replicas();
  let isRefusing = true;
  const { create, starts } = await withLateGrant(
    replicas,
    (call) => isRefusing ? Promise.reject(new DataRefused("no")) : call(),
  );
  await create("b");
  await replicas.sim.advanceAsync(5_000);
  isRefusing = false;
  assert.deepEqual(starts, ["b"]);
});

Deno.test("a queue goes on if an actor whose grant waits no longer fits its machine", async () => {
  await using replicas = new Replicas();
  const { node, machineOf, create, starts } = await withLateGrant(replicas);
  node.host("job", machineOf("renamed"), { work, replace: true });
  await create("b");
  await replicas.sim.advanceAsync(5_000);
  assert.deepEqual(starts, ["b"]);
});

Deno.test("a queue goes on elsewhere while the node that has a grant drains", async () => {
  await using replicas = new Replicas();
  const { node, machineOf, starts } = await withLateGrant(replicas);
  const stopped = node.stop(), other = await replicas.start();
  other.host("job", machineOf("early"), { work });
  await replicas.sim.settle(other.actor("job", "b").create("b"));
  await replicas.sim.advanceAsync(3_000);
  const early = [...starts];
  await replicas.sim.settle(stopped);
  assert.deepEqual(early, ["b"]);
});

const perKey = { key: () => "all" };
for (
  const [name, policy, expected] of [
    ["leaves the next place to others", { concurrency: 2 }, ["b"]],
    ["leaves a key's next place to others", {
      perKey: { ...perKey, concurrency: 2 },
    }, ["b"]],
    ["keeps its part of a key's rate", {
      perKey: { ...perKey, ...work.pay },
    }, []],
  ] as const
) {
  Deno.test(`work that waits for a missed timer ${name}`, async () => {
    await using replicas = new Replicas();
    let isFailing = true;
    const { create, starts } = await withLateGrant(
      replicas,
      (call) => isFailing ? failure() : call(),
      policy,
    );
    await replicas.sim.advanceAsync(3_000);
    await create("b");
    await replicas.sim.advanceAsync(5_000);
    isFailing = false;
    assert.deepEqual(starts, expected);
  });
}
