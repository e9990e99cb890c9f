// A `send` is confirmed or reported, and returns false before its node drops anything.
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone, startNode, waitForMembers } from "rookery";
import { MemoryStore, refTo } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromCallback, sendTo } from "xstate";
import {
  Backlog,
  EVENTS_MAX,
  SHARE_MAX,
  WAITING_MAX,
} from "../../src/protocol/messaging/backlog.ts";
import { sampleOf, someOf } from "../support/sim_scenario.ts";

/** Two nodes. `drops` counts the reports of both, by recipient and reason. */
async function setUp(distribution: object = {}) {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const drops: Record<string, number> = {};
  const start = (n: number): Promise<any> =>
    sim.settle(startNode(
      {
        distribution: { cookie: "test", ...distribution },
        durable: { store },
        warnings: false,
      },
      sim.host(`10.0.0.${n}`),
      (event) => {
        if (event.type !== "message_dropped") return;
        const key = `${event.to}: ${event.reason}`;
        drops[key] = (drops[key] ?? 0) + event.count;
      },
    ));
  const back = await start(1), front = await start(2);
  await sim.settle(front.connect(back.name));
  return {
    sim,
    back,
    front,
    drops,
    cut: () => sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]),
    [Symbol.asyncDispose]: async (): Promise<void> =>
      void await sim.settle(Promise.all([back.stop(), front.stop()])),
  };
}

const add = { type: "add" };
const counter = createMachine({
  context: { n: 0 },
  on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
});

function times(count: number, task: (n: number) => unknown): void {
  for (let n = 0; n < count; n++) task(n);
}

Deno.test("a broken connection reports exactly the events that weren't confirmed", async () => {
  await using world = await setUp();
  const { sim, back, front, drops } = world, all = front.group("all");
  for (const name of "ab") back.spawn(name, counter, { groups: ["all"] });
  back.host("room", counter, { store: false });
  await sim.settle(waitForMembers(all, 2));
  await sim.settle(front.actor("room", "1").snapshot());
  const sendAll = (): void => {
    for (const to of [front.actor("a"), front.actor("room", "1"), all]) {
      to.send(add);
    }
    all.broadcast(add);
  };
  times(5, sendAll);
  await sim.advanceAsync(300);
  world.cut();
  times(20, sendAll);
  front.disconnect(back.name);
  await sim.advanceAsync(5_000);
  assert.deepEqual(drops, {
    "a: unconfirmed": 20,
    "room/1: unconfirmed": 20,
    "group all: unconfirmed": 60,
  });
});

Deno.test("an event for a node that can't be reached is reported once, as one that hasn't left", async () => {
  await using world = await setUp();
  world.front.actor({ name: "a", node: "c@10.0.0.9" }).send(add);
  await world.sim.advanceAsync(20_000);
  assert.deepEqual(world.drops, { "a on c@10.0.0.9: not_connected": 1 });
});

Deno.test("an event that its receiver has reported isn't reported again when the connection ends", async () => {
  await using world = await setUp({ frame_bytes_max: 65_536 });
  const { sim, back, front, drops } = world;
  back.spawn("a", counter);
  front.actor("a").send({ ...add, text: "x".repeat(100_000) });
  await sim.advanceAsync(1_000);
  await sim.settle(front.disconnect(back.name));
  await sim.advanceAsync(5_000);
  assert.deepEqual(Object.values(drops), [1]);
  assert.match(Object.keys(drops)[0]!, /frame_bytes_max/);
});

for (const isCut of [false, true]) {
  Deno.test(`a node that stops ${isCut ? "reports what isn't confirmed in time" : "waits for the confirmation"}`, async () => {
    await using world = await setUp();
    const { sim, back, front, drops } = world;
    back.spawn("a", counter);
    await sim.settle(front.actor("a").snapshot());
    if (isCut) world.cut();
    front.actor("a").send(add);
    await sim.settle(front.stop());
    assert.deepEqual(drops, isCut ? { "a: unconfirmed": 1 } : {});
  });
}

for (const doesStop of [false, true]) {
  Deno.test(`a node ${doesStop ? "confirms at once when it stops" : "doesn't confirm at once, which could reset the connection of a script that exits"}`, async () => {
    await using world = await setUp();
    const { sim, back, front, drops } = world, actor = front.actor("a");
    back.spawn("a", counter);
    await sim.settle(actor.snapshot());
    actor.send(add);
    await sim.advanceAsync(20);
    await sim.settle<unknown>(
      doesStop ? back.stop() : back.disconnect(front.name),
    );
    await sim.advanceAsync(2_000);
    assert.deepEqual(drops, doesStop ? {} : { "a: unconfirmed": 1 });
  });
}

Deno.test("events that never pause don't hold up a stop", async () => {
  await using world = await setUp();
  const { sim, back, front } = world;
  sim.network.setConditions({ delayMsMin: 20, delayMsMax: 20 });
  back.spawn("a", counter);
  const actions = (): void => front.actor("a").send(add);
  const states = {
    on: { after: { 5: { actions, target: "on", reenter: true } } },
  };
  front.spawn("ticker", createMachine({ initial: "on", states }));
  await sim.advanceAsync(200);
  const sinceMs = sim.clock.nowMs();
  await sim.settle(front.stop());
  assert(sim.clock.nowMs() - sinceMs < 500);
});

/** Workers that crash on a job without `to`. The second one takes a while for each job, and postpones the others. */
const workers = {
  quick: (done: string[]) =>
    createMachine({
      on: { job: { actions: ({ event }) => done.push(event.to.trim()) } },
    }),
  postponing: (done: string[]) =>
    createMachine({
      context: { to: "" },
      initial: "idle",
      states: {
        idle: {
          on: {
            job: {
              target: "busy",
              actions: assign(({ event }) => ({ to: event.to })),
            },
          },
        },
        busy: {
          on: { job: postpone as any },
          after: {
            5: {
              target: "idle",
              actions: ({ context }) => done.push(context.to.trim()),
            },
          },
        },
      },
    }),
};

for (const [kind, worker] of Object.entries(workers)) {
  for (
    const [count, from] of someOf(
      `bad jobs ${kind}`,
      [[1, "front"], [2, "front"], [2, "back"]] as const,
    )
  ) {
    Deno.test(`bad jobs cost only themselves: ${count} ${kind} workers, jobs from the ${from}`, async () => {
      await using world = await setUp();
      const { sim, back, drops } = world, done: string[] = [];
      const jobs = world[from].group("jobs");
      times(
        count,
        (n) => back.spawn(`w${n}`, worker(done), { groups: ["jobs"] }),
      );
      await sim.settle(waitForMembers(jobs, count));
      const all = Array.from(
        { length: 100 },
        (_, n) => n % 19 === 2 ? null : `${n}`,
      );
      for (const to of all) jobs.send({ type: "job", to });
      await sim.advanceAsync(10_000);
      assert.deepEqual(done.sort(), all.filter(Boolean).sort());
      assert.deepEqual(drops, {});
    });
  }
}

Deno.test("bursts of bad jobs don't suspend a worker that postpones", async () => {
  await using world = await setUp();
  const { sim, back, front } = world, done: string[] = [];
  const jobs = front.group("jobs");
  back.spawn("worker", workers.postponing(done), { groups: ["jobs"] });
  await sim.settle(waitForMembers(jobs));
  for (let round = 0; round < 8; round++) {
    times(5, () => jobs.send({ type: "job" }));
    jobs.send({ type: "job", to: "desk" });
    await sim.advanceAsync(10_000);
  }
  assert.equal(done.length, 8);
});

Deno.test("a worker that fails every job gets few of those that are passed on, and is still suspended", async () => {
  await using world = await setUp();
  const { sim, back, front } = world, done: string[] = [];
  const jobs = front.group("jobs"), options = { groups: ["jobs"] };
  back.spawn("healthy", workers.quick(done), options);
  back.spawn("broken", workers.quick(null as any), options);
  await sim.settle(waitForMembers(jobs, 2));
  times(100, () => jobs.send({ type: "job", to: "desk" }));
  await sim.advanceAsync(100);
  assert(done.length >= 90, `${done.length} jobs were done`);
  for (let n = 0; n < 8; n++) {
    jobs.send({ type: "job", to: "desk" });
    await sim.advanceAsync(50);
  }
  assert.deepEqual(jobs.members.map(({ name }: any) => name), ["healthy"]);
});

Deno.test("a job is reported if its group has no member left", async () => {
  await using world = await setUp();
  const { sim, back, front, drops } = world, jobs = front.group("jobs");
  back.spawn("worker", workers.quick([]), {
    groups: ["jobs"],
    restart: "temporary",
  });
  await sim.settle(waitForMembers(jobs));
  times(3, () => jobs.send({ type: "job" }));
  await sim.advanceAsync(10_000);
  assert.deepEqual(drops, { "group jobs: noproc": 2 });
});

Deno.test("a job that its member has forwarded to a child isn't passed on", async () => {
  await using world = await setUp();
  const { sim, back, front, drops } = world, jobs = front.group("jobs");
  let taken = 0;
  const src = createMachine({ on: { job: postpone as any } });
  const forward = sendTo("child", ({ event }) => (taken++, event));
  const on = {
    job: { actions: forward },
    crash: { actions: () => assert.fail() },
  };
  back.spawn(
    "worker",
    createMachine({ invoke: { id: "child", src }, on } as any),
    {
      groups: ["jobs"],
    },
  );
  await sim.settle(waitForMembers(jobs));
  for (const type of ["job", "crash"]) jobs.send({ type });
  await sim.advanceAsync(10_000);
  assert.equal(taken, 1);
  assert.deepEqual(Object.values(drops), [1]);
});

/** How a node hosts the counter, and the arguments of its handle. */
const kinds: Record<string, [(node: any) => void, ...string[]]> = {
  named: [(node) => node.spawn("c", counter), "c"],
  "in-memory": [(node) => node.host("c", counter, { store: false }), "c", "1"],
  saved: [
    (node) => node.host("c", counter, { store: { everyMs: 1_000 } }),
    "c",
    "1",
  ],
  durable: [(node) => node.host("c", counter), "c", "1"],
};

for (const [kind, [host, ...name]] of sampleOf(
  "early bursts",
  Object.entries(kinds),
  2,
)) {
  for (const when of ["before", "after"]) {
    Deno.test(`a burst ${when} the start of a ${kind} actor gets false, and arrives whole`, async () => {
      await using world = await setUp();
      const { sim, back, front, drops } = world, actor = front.actor(...name);
      if (when === "after") host(back), await sim.settle(actor.snapshot());
      // Large enough to fill the buffers of a connection.
      const event = { ...add, text: kind === "named" ? "x".repeat(1_000) : "" };
      const answers = Array.from({ length: 8_500 }, () => actor.send(event));
      assert(answers.slice(0, 4_500).includes(false));
      if (when === "before") host(back);
      assert.equal((await sim.settle<any>(actor.ask(add))).context.n, 8_501);
      await sim.advanceAsync(2_000);
      assert.deepEqual(drops, {});
      assert.equal(actor.send(add), true);
    });
  }
}

for (const [kind, count, ms] of someOf(
  "slow actors",
  [
    ["in-memory", 13_000, 1_800],
    ["durable", 4_000, 400],
  ] as const,
)) {
  Deno.test(`events for a slow ${kind} actor don't time out while it takes those before them`, async () => {
    await using world = await setUp();
    const { sim, back, front, drops } = world, [host, ...name] = kinds[kind]!;
    const actor = front.actor(...name);
    host(back);
    await sim.settle(actor.snapshot());
    sim.network.setConditions({ delayMsMin: ms, delayMsMax: ms });
    times(count, () => actor.send(add));
    await sim.advanceAsync(40_000);
    assert.deepEqual(drops, {});
    assert.equal((await sim.settle<any>(actor.snapshot())).context.n, count);
  });
}

Deno.test("events that wait for a connection don't overfill its socket", async () => {
  await using world = await setUp({ send_queue_bytes_max: 20_000_000 });
  const { sim, back, front, drops } = world, actor = front.actor("c");
  let arrived = 0;
  back.spawn("c", fromCallback(({ receive }) => receive(() => arrived++)));
  await sim.settle(actor.snapshot());
  const event = { ...add, text: "x".repeat(100_000) };
  times(300, () => actor.send(event));
  await sim.advanceAsync(10_000);
  assert.deepEqual([arrived, drops], [300, {}]);
});

Deno.test("10,000 actors can report to one key at once", async () => {
  await using world = await setUp();
  const { sim, back, front } = world, lobby = front.actor("lobby", "main");
  const actions = sendTo(refTo("lobby", "main") as any, add);
  back.host("lobby", counter, { store: false });
  front.host("room", createMachine({ on: { report: { actions } } } as any), {
    store: false,
  });
  await sim.settle(
    Promise.all([lobby.snapshot(), front.actor("room", "0").snapshot()]),
  );
  times(10_000, (n) => front.actor("room", `${n}`).send({ type: "report" }));
  await sim.advanceAsync(5_000);
  assert.equal((await sim.settle<any>(lobby.snapshot())).context.n, 10_000);
});

Deno.test("a flood for one key loses only what exceeds its share, and other keys of its node answer", async () => {
  await using world = await setUp();
  const { sim, back, front, drops } = world, meter = front.actor("c", "meter");
  back.host("c", counter, { store: false });
  await sim.settle(meter.snapshot());
  times(SHARE_MAX + 10, () => meter.send(add));
  const other = await sim.settle<any>(front.actor("c", "cart").ask(add));
  assert.equal(other.context.n, 1);
  world.cut();
  await sim.advanceAsync(2_000);
  assert.deepEqual(drops, { "c/meter: busy": 10 });
});

Deno.test("a backlog asks for a pause before it is full, and has a share for each recipient", () => {
  const backlog = new Backlog();
  const fill = (to: string, kind: "event" | "call"): number => {
    let count = 0;
    while (count <= EVENTS_MAX && backlog.add(to, kind)) count++;
    return count;
  };
  assert.equal(fill("a", "event"), SHARE_MAX);
  assert.deepEqual(
    [backlog.isBehind("a"), backlog.isBehind("e")],
    [true, false],
  );
  assert.equal(fill("b", "event"), SHARE_MAX);
  assert.equal(backlog.isBehind("e"), true);
  assert.deepEqual(["c", "d", "e"].map((to) => fill(to, "event")), [
    SHARE_MAX,
    SHARE_MAX,
    0,
  ]);
  assert.equal(fill("a", "call"), WAITING_MAX);
  backlog.remove("a", "event");
  assert.equal(fill("e", "event"), 1);
});
