import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { VirtualClock } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";
import { keysUpTo } from "./fleet.ts";
import { mortalClock, TestNode } from "./world.ts";

Deno.test("many jobs that each block briefly leave turns for the lease", async () => {
  const clock = new VirtualClock();
  let blockedMs = 0;
  const startedAtMs: number[] = [];
  const work = fromPromise(() => {
    blockedMs += 100;
    return Promise.resolve(startedAtMs.push(clock.nowMs()));
  });
  const node = new TestNode({
    name: "a",
    process: "a",
    store: new MemoryStore(),
    clock: {
      ...mortalClock(clock, () => true),
      nowMs: () => clock.nowMs() + blockedMs,
    },
    machines: [
      createMachine({
        id: "m",
        invoke: { src: work },
        on: { go: { actions: () => {} } },
      }),
    ],
    peers: () => [],
    deliver: () => assert.fail("it has no peers"),
  });
  await clock.advanceAsync(10);
  await clock.settle(
    Promise.all(
      keysUpTo(100).map((key) => node.ask(`m/${key}`, { type: "go" })),
    ),
  );
  assert.deepEqual([startedAtMs.length, new Set(startedAtMs).size], [100, 100]);
});
