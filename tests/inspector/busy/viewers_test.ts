/**
 * A node measures only while somebody asks, and measuring changes nothing else.
 *
 * @module
 */
import assert from "node:assert/strict";
import { problemsOf } from "rookery";
import { createMachine } from "xstate";
import { rootAndWitnessOf } from "../../support/stopwatch.ts";
import { reader } from "../recent/cluster.ts";
import { BusyCluster, timesIn } from "./cluster.ts";

Deno.test("a measurement ends when its last viewer has left or fallen silent", async () => {
  await using all = new BusyCluster();
  const nodes = [await all.startTimed(), await all.startTimed()];
  const witnesses = nodes.map((node) => rootAndWitnessOf(node).witness);
  const measuring = () => witnesses.filter((it) => it.stopwatch).length;
  assert.equal(measuring(), 0);
  await all.poll("one");
  await all.poll("two");
  await all.poll("one", true);
  assert.equal(measuring(), 2);
  await all.poll("two", true);
  assert.equal(measuring(), 0);
  await all.poll("killed");
  await all.sim.advanceAsync(9_000);
  assert.equal(measuring(), 2);
  await all.sim.advanceAsync(2_000);
  assert.equal(measuring(), 0);
});

Deno.test("a step of a minute ends no measurement, and raises no problem", async () => {
  await using all = new BusyCluster();
  const node = await all.startTimed();
  const solver = node.spawn(
    "solver",
    createMachine({ on: { solve: { actions: () => all.block(60_000) } } }),
  );
  const problems = await all.sim.settle(problemsOf(node));
  const answer = await all.measure(() => solver.send({ type: "solve" }));
  assert.deepEqual(timesIn(answer), { "solver solve": 60_000 });
  assert.deepEqual(await all.sim.settle(problemsOf(node)), problems);
});

Deno.test("a measurement doesn't delay a stop, and ends with it", async () => {
  const stopMs = async (isMeasured: boolean): Promise<number> => {
    await using all = new BusyCluster();
    const node = await all.start({}), { witness } = rootAndWitnessOf(node);
    if (isMeasured) await all.poll();
    assert.equal(!!witness.stopwatch, isMeasured);
    const startMs = all.sim.clock.nowMs();
    await all.sim.settle(node.stop());
    assert.equal(witness.stopwatch, undefined);
    return all.sim.clock.nowMs() - startMs;
  };
  assert.equal(await stopMs(true), await stopMs(false));
});

Deno.test("a node refuses a 33rd viewer with a reason, and still serves the others", async () => {
  await using all = new BusyCluster();
  await all.startTimed();
  await all.startTimed();
  const reasons = async (viewer: string) =>
    (await all.poll(viewer)).nodes.flatMap((it) => it.unknown ?? []);
  for (let n = 0; n < 32; n++) assert.deepEqual(await reasons(`${n}`), []);
  assert.deepEqual(
    await reasons("32"),
    Array(2).fill("It already measures for 32 viewers"),
  );
  assert.deepEqual(await reasons("0"), []);
});

Deno.test("measuring needs a login and a valid request", async () => {
  await using all = new BusyCluster();
  const { witness } = rootAndWitnessOf(await all.startTimed());
  assert.equal((await all.request("", "busy", { viewer: "a" })).status, 401);
  for (
    const body of [{}, { viewer: "a".repeat(65) }, { viewer: "a", isLast: 1 }]
  ) {
    assert.equal((await all.request(reader, "busy", body)).status, 400);
  }
  assert.equal(witness.stopwatch, undefined);
});

Deno.test("a viewer that was cut off gets its times back for ten minutes, unless 32 others have followed", async () => {
  await using all = new BusyCluster();
  const solver = (await all.startTimed()).spawn(
    "solver",
    createMachine({ on: { solve: { actions: () => all.compute(1_500) } } }),
  );
  const timesAfter = async (silenceMs: number, others = 0) => {
    await all.poll();
    solver.send({ type: "solve" });
    await all.sim.advanceAsync(silenceMs);
    for (let n = 0; n < others; n++) await all.poll(`${n}`);
    await all.sim.advanceAsync(11_000);
    return timesIn(await all.measure(() => solver.send({ type: "solve" })));
  };
  assert.deepEqual(await timesAfter(11_000, 31), { "solver solve": 3_000 });
  assert.deepEqual(await timesAfter(11_000, 32), { "solver solve": 1_500 });
  assert.deepEqual(await timesAfter(590_000), { "solver solve": 3_000 });
  assert.deepEqual(await timesAfter(610_000), { "solver solve": 1_500 });
});
