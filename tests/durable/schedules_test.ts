import assert from "node:assert/strict";
import type { Node } from "rookery";
import { type DurableStore, now } from "rookery/durable";
import { assign, createMachine, fromPromise, setup } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

const HOUR = 3_600_000, DAY = 24 * HOUR;
const run = { type: "run" };

const report = createMachine({
  context: { runs: [] as string[] },
  initial: "open",
  on: {
    run: {
      actions: assign({
        runs: (
          { context },
        ) => [...context.runs, new Date(now()).toISOString().slice(5, 16)],
      }),
    },
    fail: {
      actions: assign(() => {
        throw new Error("broken");
      }),
    },
    close: ".closed",
  },
  states: { open: {}, closed: { type: "final" } },
});

class Reports extends Replicas {
  async host(store?: DurableStore): Promise<Node> {
    const node = await this.start(store);
    node.host("report", report, { deleteDoneAfterMs: 3 * DAY });
    return node;
  }

  declare(node: Node, cron: string, event = run): Promise<void> {
    return this.sim.settle(
      node.actor("report", "all").schedule(event.type, {
        cron,
        zone: "Europe/Berlin",
      }, event),
    );
  }

  /** In UTC. */
  async runs(node: Node, afterMs: number): Promise<readonly string[]> {
    await this.sim.advanceAsync(afterMs);
    return (await this.sim.settle(node.actor("report", "all").snapshot()))
      .context.runs;
  }
}

for (const isMinimal of [false, true]) {
  Deno.test(`a schedule that every replica declares occurs once (minimal store: ${isMinimal})`, async () => {
    await using all = new Reports();
    const store = isMinimal ? minimalStore(all.store) : all.store;
    const a = await all.host(store), b = await all.host(store);
    for (const node of [a, b]) await all.declare(node, "* * * * *");
    assert.equal((await all.store.load("report/all"))?.seq, 1);
    await all.sim.advanceAsync(119_000);
    all.kill(a);
    assert.deepEqual(await all.runs(b, 20_000), ["01-01T00:01", "01-01T00:02"]);
    const actor = b.actor("report", "all");
    assert.deepEqual(await all.sim.settle(actor.schedules()), [
      {
        name: "run",
        cron: "* * * * *",
        zone: "Europe/Berlin",
        event: run,
        nextAtMs: Date.UTC(2025, 0, 1, 0, 3),
      },
    ]);
    assert.deepEqual(
      await all.sim.settle(
        Promise.all([actor.unschedule("run"), actor.unschedule("run")]),
      ),
      [true, false],
    );
    assert.equal((await all.runs(b, 60_000)).length, 2);
  });
}

Deno.test("missed occurrences become one, and daylight saving neither drops nor doubles a day", async () => {
  await using all = new Reports();
  let node = await all.host();
  const runs = [];
  for (const start of ["2025-03-29T12:00Z", "2025-10-25T12:00Z"]) {
    await all.declare(node, "30 2 * * *");
    await all.sim.settle(node.stop());
    all.sim.clock.advanceTo(Date.parse(start));
    node = await all.host();
    await all.declare(node, "30 2 * * *");
    runs.push((await all.runs(node, 2 * DAY)).slice(runs.length * 3));
  }
  assert.deepEqual(runs, [
    ["03-29T12:00", "03-30T01:00", "03-31T00:30"],
    ["10-25T12:00", "10-26T00:30", "10-27T01:30"],
  ]);
});

Deno.test("daylight saving neither drops nor doubles one of several times of a day, and intervals stay", async () => {
  for (
    const [cron, day, times] of [
      ["30 2,14 * * *", "03-30", "01:00"],
      ["30 2,14 * * *", "10-26", "00:30"],
      ["15,45 2 * * *", "03-30", "01:00"],
      ["30 1-3 * * *", "10-26", "00:30,02:30"],
      ["30 * * * *", "03-30", "00:30,01:30,02:30"],
      ["30 * * * *", "10-26", "00:30,01:30,02:30"],
    ] as const
  ) {
    await using all = new Reports();
    all.sim.clock.advanceTo(Date.parse(`2025-${day}T00:00Z`));
    const node = await all.host();
    await all.declare(node, cron);
    const runs = await all.runs(node, 3 * HOUR);
    assert.equal(runs.map((at) => at.slice(6)).join(), times);
  }
});

Deno.test("a schedule outlasts refused events, and ends with its actor", async () => {
  await using all = new Reports();
  const node = await all.host(), actor = node.actor("report", "all");
  await all.declare(node, "0 * * * *", { type: "fail" });
  await all.declare(node, "30 * * * *", { type: "unknown" });
  await all.sim.advanceAsync(2.1 * HOUR);
  assert.deepEqual(
    all.reported("message_dropped").map((text) => JSON.parse(text).reason),
    ["unhandled", "broken", "unhandled", "broken"],
  );
  await all.sim.settle(actor.delete());
  assert.deepEqual(await all.sim.settle(actor.schedules()), []);
  await all.declare(node, "0 * * * *");
  await all.sim.settle(actor.ask({ type: "close" }));
  await assert.rejects(all.declare(node, "0 * * * *"), { code: "exit" });
  await all.sim.advanceAsync(3 * DAY + 61_000);
  assert.equal(await node.count("report"), 0);
});

Deno.test("an invalid schedule is refused, and creates nothing", async () => {
  await using all = new Reports();
  const node = await all.host();
  const cron = "* * * * *";
  for (
    const when of [
      cron,
      { cron: "61 * * * *" },
      { cron: "0 0 30 2 *" },
      { cron: "2030-01-01T00:00" },
      { cron, zone: "Mars" },
      { cron, timezone: "UTC" },
    ]
  ) {
    await assert.rejects(
      all.sim.settle(
        node.actor("report", "all").schedule("x", when as never, run),
      ),
      /TypeError: Invalid schedule "x": /,
    );
  }
  assert.equal(await node.count("report"), 0);
});

Deno.test("an idle month takes few timers and calls of the store, and a jump of the clock is still noticed", async () => {
  await using all = new Reports();
  let steps = 0;
  const node = await all.host(
    intercepted(all.store, (call) => (steps++, call())),
  );
  await all.declare(node, "0 12 1 * *");
  await all.sim.clock.runUntilAsync(() => ++steps > 3_000, 32 * DAY);
  assert.deepEqual(await all.runs(node, 0), ["01-01T11:00", "02-01T11:00"]);
  const { clock } = all.sim.host("10.0.0.1");
  const seq = async () => (await all.store.load("report/all"))!.seq;
  const sleep = () => {
    clock.sleep();
    all.sim.advance(30 * DAY);
    clock.wake();
  };
  for (const jump of [() => clock.aheadMs = 30 * DAY, sleep]) {
    await all.sim.advanceAsync(HOUR);
    const before = await seq();
    jump();
    await all.sim.advanceAsync(31_000);
    assert.ok(await seq() > before);
  }
});

Deno.test("a month in which work waits for its rate takes few timers and calls of the store", async () => {
  await using all = new Replicas();
  let steps = 0;
  const node = await all.start(
    intercepted(all.store, (call) => (steps++, call())),
  );
  const days: number[] = [];
  const send = fromPromise(({ self }) =>
    Promise.resolve(days.push(new Date(now(self)).getUTCDate()))
  );
  node.host(
    "letter",
    setup({ actors: { send } }).createMachine({ invoke: { src: "send" } }),
    { work: { send: { rate: { count: 1, perMs: 10 * DAY } } } },
  );
  for (const key of "abcde") node.actor("letter", key).send(run);
  await all.sim.clock.runUntilAsync(() => ++steps > 5_000, 31 * DAY);
  assert.deepEqual(days, [1, 11, 21, 31]);
});

Deno.test("guards, work and spawned actors read the simulated clock", async () => {
  await using all = new Replicas();
  const node = await all.start(), seen: number[] = [];
  const src = fromPromise(({ self }) =>
    Promise.resolve().then(() => seen.push(now(self)))
  );
  const machine = createMachine({
    invoke: { src },
    on: { check: { guard: () => !seen.push(now()), actions: () => {} } },
  });
  node.host("durable", machine);
  await all.sim.advanceAsync(DAY);
  const atMs = all.sim.clock.wallMs();
  node.spawn("spawned", machine);
  await assert.rejects(
    all.sim.settle(node.actor("durable", "1").ask({ type: "check" })),
    { code: "unhandled" },
  );
  assert.deepEqual(seen, [atMs, atMs, atMs]);
  assert.notEqual(now(), atMs);
});

Deno.test("an occurrence that a deletion overtakes doesn't bring the actor back", async () => {
  await using all = new Reports();
  const first = await all.host();
  await all.declare(first, "0 * * * *");
  await all.sim.settle(first.stop());
  await all.sim.advanceAsync(2 * HOUR);
  const node = await all.host();
  await all.sim.settle(node.actor("report", "all").delete());
  await all.sim.advanceAsync(2 * HOUR);
  assert.equal(await node.count("report"), 0);
});
