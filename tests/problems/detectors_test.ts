import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { startNode } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import type { RunningNode } from "../../src/node.ts";
import {
  A,
  B,
  bus,
  durable,
  fail,
  ignore,
  joining,
  multicast,
  office,
  order,
  pay,
  Scene,
} from "./scene.ts";
import { UnansweredCalls } from "../../src/problems/detectors/unanswered_calls.ts";

Deno.test("a blocked event loop is reported only with peers or a lease", async () => {
  for (const company of ["none", "peer", "lease"]) {
    const s = new Scene(),
      a = await s.start(A, company === "lease" ? durable() : {});
    if (company === "peer") await s.start(B, joining(a.name));
    const { clock } = s.sim.host(A);
    for (const ms of [2_000, 60_000]) {
      await s.pass(10);
      assert.doesNotMatch(s.log.join(), /event_loop/);
      a.spawn(`egg${ms}`, createMachine({ after: { 10: {} } }));
      clock.sleep();
      await s.sim.advanceAsync(ms);
      clock.wake();
    }
    await s.pass(10);
    const lines = s.log.filter((it) => it.includes("event_loop: blocked"));
    assert.equal(lines.length, company === "none" ? 0 : 1, company);
    assert(a.health().isReady);
  }
});

Deno.test("a type that nearly matches a wildcard gets advice, unless it has a subscriber by then", async () => {
  const s = new Scene(), events = bus.via(await s.start(A, multicast(A)));
  events.on(["sensor.*", "door.opens", "table.1", "ping"], ignore);
  await s.pass(10);
  for (let n = 2; n < 100; n++) events.publish({ type: `table.${n}` });
  for (const type of ["sensr.heat", "door.open", "light.on", "pong"]) {
    events.publish({ type });
  }
  events.on("door.*", ignore);
  await s.pass(30);
  assert.match(s.log.join("\n"), /^.*sensr\.heat.* sensor\.\*$/);
});

Deno.test("actors count as failing from the failure of a step until its success, also after a restart", async () => {
  const s = new Scene(), settings = durable();
  const machine = order(fromSteps(async ({ step }) => {
    await step("charge", () => s.call("503"));
    await step("ship", () => new Promise(ignore));
  }));
  const start = async (): Promise<RunningNode> => {
    const node = await s.start(A, settings);
    node.host("order", machine, {
      work: { charge: { attempts: 50, pauseMsMax: 5_000 } },
    });
    return node;
  };
  const failing = async (): Promise<string | undefined> => {
    await s.pass(20);
    await s.look();
    return /^rookery_durable_failing\S* (\d+)/m.exec(
      s.members[0]!.node.meter.text(),
    )?.[1];
  };
  s.isBroken = true;
  const first = await start();
  pay(first, 20);
  assert.equal(await failing(), "20");
  await s.stop(first);
  await start();
  assert.equal(await failing(), "20");
  s.isBroken = false;
  assert.equal(await failing(), "0");
});

Deno.test("calls are a problem if over a fifth get no answer, however they are bunched", () => {
  for (
    const [misses, answers, isProblem] of [
      [1, 0, true],
      [1, 1, true],
      [300, 700, true],
      [1, 5, false],
      [100, 900, false],
    ] as const
  ) {
    let nowMs = 0, found = 0;
    const calls = new UnansweredCalls(() => nowMs);
    for (; nowMs < 600_000; nowMs += 10_000) {
      for (let n = 0; n < misses; n++) {
        if (calls.note(`desk/${n}`, "timeout")) found++;
      }
      for (let n = 0; n < answers; n++) calls.note("desk/1", undefined);
      calls.prune();
    }
    assert(
      isProblem ? found > 40 : found === 0,
      `${misses} to ${answers}: ${found}`,
    );
  }
});

Deno.test("a log that throws harms no call", async () => {
  const { sim } = new Scene(),
    world = { ...sim.host(A), warn: () => fail("closed") };
  const node = await sim.settle(startNode({ topologies: {} }, world));
  const printer = node.spawn(
    "printer",
    createMachine({ on: { print: { actions: () => fail("no paper") } } }),
  );
  await assert.rejects(sim.settle(printer.ask({ type: "print" })), /no paper/);
  assert(node.health().isReady);
});

Deno.test("crashes page if the actor stays suspended or its own timer causes them", async () => {
  const bug = { actions: (): never => fail("bug") };
  for (
    const [config, expected] of [
      [{ on: { get: bug } }, []],
      [{ after: { 20_000: bug } }, ["work_failing"]],
      [{ after: { 10: bug } }, ["actor_down", "work_failing"]],
    ] as const
  ) {
    const s = new Scene(),
      desk = await s.desk("spawned", createMachine(config));
    s.often(() => desk.send({ type: "get" }));
    await s.pass(400);
    assert.deepEqual((await s.look()).critical, expected);
  }
});

Deno.test("a stored state that doesn't open counts as failing work", async () => {
  const s = new Scene(), store = new MemoryStore();
  const before = await s.desk(
    "durable",
    createMachine({ initial: "old", states: { old: {} } }),
    store,
  );
  await s.sim.settle(before.create());
  await s.stop(s.members[0]!.node);
  const desk = await s.desk("durable", order(createMachine({})), store);
  await assert.rejects(s.sim.settle(desk.ask({ type: "pay" })), /doesn't fit/);
  assert((await s.look()).kinds.includes("work_failing"));
});

Deno.test("an overlay may be removed before its types are checked", async () => {
  const s = new Scene(), node = await s.start(A, multicast(A));
  await s.pass(30);
  await s.look();
  bus.via(node).publish({ type: "price" });
  await s.sim.advanceAsync(100);
  await s.sim.settle(node.overlays.remove("office"));
  assert.deepEqual((await s.look()).rows, []);
});

Deno.test("only the latest 64 names with unanswered calls are remembered", () => {
  for (const others of [63, 64]) {
    let nowMs = 0;
    const calls = new UnansweredCalls(() => nowMs);
    for (let n = 0; n < 10; n++) calls.note("desk", "timeout");
    for (let n = 0; n < others; n++) calls.note(`guest${n}`, "timeout");
    nowMs = 10_000;
    assert.equal(calls.note("desk", "timeout") !== undefined, others === 63);
  }
});

Deno.test("a member is alone until a seed of its rack answers", async () => {
  const s = new Scene();
  await s.start(A, office(A, [A, B]));
  await s.pass(150);
  assert.deepEqual((await s.look()).kinds, ["alone"]);
  await s.start(B, office(B, [A, B]));
  await s.pass(60);
  assert.deepEqual((await s.look()).kinds, []);
});
