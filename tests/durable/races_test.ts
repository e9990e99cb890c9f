import assert from "node:assert/strict";
import { MemoryStore, SqliteStore } from "rookery/durable";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromCallback, fromPromise } from "xstate";
import { patienceMs } from "../support/node_process.ts";
import { intercepted } from "../support/store_link.ts";
import { counter, Fleet, type FleetNode, keysUpTo } from "./fleet.ts";

for (const type of ["touch", "work"]) {
  Deno.test(`an event from a custom action arrives after another replica has stored "${type}"`, async () => {
    const fleet = new Fleet();
    const [a, b] = await fleet.several(2);
    let callBack = (): void => {};
    const machine = createMachine({
      context: { calls: 0 },
      initial: "idle",
      on: {
        call: {
          actions: ({ self }) => callBack = () => self.send({ type: "called" }),
        },
        called: {
          actions: assign({ calls: ({ context }) => context.calls + 1 }),
        },
      },
      states: {
        idle: { on: { touch: "touched", work: "working" } },
        touched: {},
        working: { invoke: { src: fromCallback(() => {}) } },
      },
    });
    for (const { node } of [a, b]) node.host("caller", machine);
    await fleet.sim.settle(a.node.actor("caller", "1").ask({ type: "call" }));
    await fleet.sim.settle(b.node.actor("caller", "1").ask({ type }));
    callBack();
    await fleet.pass(3_000);
    const { context } = await fleet.sim.settle(
      b.node.actor("caller", "1").snapshot(),
    );
    assert.equal(context.calls, 1);
  });
}

Deno.test("a subscriber gets the latest state of a working actor that is being read", async () => {
  const store = intercepted(new MemoryStore(), async (call, method) => {
    if (method === "readHeads") {
      await new Promise<void>((done) => fleet.sim.clock.setTimeout(done, 50));
    }
    return call();
  });
  const fleet: Fleet = new Fleet(true, store);
  const a = await fleet.start();
  const b = await fleet.start({ hosts: false, durable: undefined as never });
  await a.jobs(1, 600_000);
  await fleet.pass(6_000);
  let notes = 0;
  b.node.actor("job", "0").subscribe(({ context }) => notes = context.notes);
  await fleet.pass(1_000);
  const job = a.node.actor("job", "0");
  await job.ask({ type: "note" });
  await job.ask({ type: "note" });
  await fleet.sim.settle(job.snapshot());
  await fleet.pass(1_000);
  assert.equal(notes, 2);
});

Deno.test("the timer of a working actor follows the date after a pause", async () => {
  const fleet = new Fleet();
  const a = await fleet.start({ lease_ms: 60_000 });
  await fleet.start({ hosts: false });
  let isLate = false;
  a.node.host(
    "limited",
    createMachine({
      invoke: { src: fromCallback(() => {}) },
      after: { 30_000: { actions: () => isLate = true } },
    }),
  );
  a.node.actor("limited", "1").send({ type: "go" });
  await fleet.pass(1_000);
  a.clock.sleep();
  await fleet.pass(30_000);
  a.clock.wake();
  await fleet.until(() => isLate, 3_000);
});

Deno.test("an event that came before create stays refused if the store fails once", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  a.node.host("strict", counter, { requireCreate: true });
  let appends = 0;
  a.link.fails = (method) => method === "append" && appends++ === 0;
  const actor = a.node.actor("strict", "1");
  await fleet.sim.settle(Promise.all([
    assert.rejects(actor.ask({ type: "add" }), { code: "noproc" }),
    actor.create(undefined),
  ]));
});

Deno.test("an event arrives at once while its recipient leaves the memory", async () => {
  const fleet = new Fleet();
  const { node } = await fleet.start();
  for (let ticks = 0; ticks < 80; ticks++) {
    const actor = node.actor("counter", `to${ticks}`);
    const tell = { type: "tell", to: [actor.ref], event: { type: "add" } };
    node.actor("counter", "first").send(tell);
    for (let tick = 0; tick < ticks; tick++) await Promise.resolve();
    node.actor("counter", "second").send(tell);
    await fleet.pass(10);
    assert.equal((await actor.snapshot()).context.n, 2, `after ${ticks} ticks`);
  }
});

Deno.test("SQLite answers after a simulated clock has run ahead of it", async () => {
  const folder = await Deno.makeTempDir();
  const store = new SqliteStore(`${folder}/actors.db`);
  const sim = simulation({ seed: 1 });
  const failures: unknown[] = [];
  const starting = startNode(
    { topologies: {}, durable: { store } },
    sim.host("10.0.0.1"),
    (event) => event.type === "store_failed" && failures.push(event),
  );
  sim.advance(0);
  const node = await starting;
  try {
    node.host("counter", counter);
    for (let n = 1; n <= 3; n++) {
      assert.equal(
        await node.actor("counter", "1").ask(
          { type: "add" },
          { signal: AbortSignal.timeout(patienceMs) },
        ),
        n,
      );
      await sim.advanceAsync(10_000);
    }
    assert.deepEqual(failures, []);
  } finally {
    await node.stop();
    await store[Symbol.asyncDispose]();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("work that kills its process is parked, although other work of its actor keeps finishing", async () => {
  const fleet = new Fleet();
  for (let round = 0; round < 8; round++) {
    const { node, clock, kill, link, reported } = await fleet.start();
    const after = (ms: number) =>
      new Promise<void>((done) => clock.setTimeout(done, ms));
    node.host(
      "export",
      createMachine({
        invoke: { src: fromPromise(() => after(500).then(kill)) },
        initial: "reporting",
        states: {
          reporting: {
            invoke: {
              src: fromPromise(() => after(200)),
              onDone: { target: "reporting", reenter: true },
            },
          },
        },
      }),
    );
    if (round === 0) node.actor("export", "1").send({ type: "go" });
    await fleet.until(() => !link.isUp || reported("actor_crashed").length > 0);
    clock.sleep();
  }
  assert.equal(
    (await fleet.store.list({ status: "parked", limit: 9 })).length,
    1,
  );
});

Deno.test("timers and inboxes continue once an unconnected replica with their version returns", async () => {
  const fleet = new Fleet();
  const seen: string[] = [];
  const host = ({ node }: FleetNode, state: string) =>
    node.host(
      "offer",
      createMachine({
        initial: state,
        states: {
          [state]: { after: { 2_000: { actions: () => seen.push("timer") } } },
        },
        on: { note: { actions: () => seen.push("note") } },
      }),
    );
  const [a, b] = await fleet.several(2);
  host(a, "old");
  host(b, "new");
  for (const key of keysUpTo(10)) {
    a.node.actor("offer", key).send({ type: "go" });
  }
  await fleet.pass(100);
  await fleet.sim.settle(a.node.stop());
  await fleet.pass(5_000);
  host(await fleet.start(), "old");
  await fleet.until(() => seen.length === 10, 3_000);
  for (const key of keysUpTo(10)) {
    await b.node.actor("offer", key).enqueue({ type: "note" });
  }
  await fleet.pass(3_000);
  assert.equal(seen.length, 20);
});
