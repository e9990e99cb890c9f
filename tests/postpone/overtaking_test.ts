/** An event that is ready goes before the machine's own timers and results, which may leave the state that would take it. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import {
  type AnyStateMachine,
  forwardTo,
  raise,
  sendParent,
  sendTo,
} from "xstate";
import {
  Cluster,
  kinds,
  slowAppends,
  storedKinds,
  testKinds,
  upTo,
} from "./cluster.ts";
import {
  answer,
  change,
  eventsOf,
  log,
  logs,
  machineOf,
  type Step,
} from "./machines.ts";

/** Lends itself to one `job` after another, for 20 s each, until it closes after a minute. */
const lender = machineOf({
  initial: "open",
  states: {
    open: {
      after: { 60_000: "closed" },
      initial: "free",
      states: {
        free: { on: { job: { target: "held", actions: log } } },
        held: { on: { job: postpone }, after: { 20_000: "free" } },
      },
    },
    closed: {},
  },
});

testKinds(
  storedKinds,
  "an event goes between two timers that have come due in an outage",
  async (cluster) => {
    const { host, actor } = await cluster.run(lender);
    for (const event of eventsOf("job", upTo(2))) actor.send(event);
    await cluster.advance(1_000);
    await cluster.stop(host);
    await cluster.advance(100_000);
    await cluster.startHost(lender);
    const { value, context } = await cluster.settle(actor.snapshot());
    assert.deepEqual([value, context.log], ["closed", upTo(2)]);
  },
);

testKinds(
  storedKinds,
  "no call overtakes an overdue timer, however many events go between those before it",
  async (cluster) => {
    const free = (by: number) =>
      change(({ context }) => ({ free: context.free + by }));
    const guard = ({ context }: Step) => context.free > 0;
    const machine = machineOf({
      context: { free: 0 },
      initial: "open",
      states: {
        open: {
          entry: upTo(40).map((n) =>
            raise({ type: "expire" }, { delay: 20_000 + n })
          ),
          after: { 60_000: "closed" },
          on: {
            bid: { actions: answer(() => "accepted") },
            expire: { actions: free(1) },
            take: [{ guard, actions: free(-1) }, postpone],
          },
        },
        closed: { on: { bid: { actions: answer(() => "too late") } } },
      },
    });
    const { host, actor } = await cluster.run(machine);
    for (const event of eventsOf("take", upTo(40))) actor.send(event);
    await cluster.advance(1_000);
    await cluster.stop(host);
    await cluster.advance(100_000);
    const next = await cluster.start();
    cluster.host(next, machine);
    const bid = cluster.actorAt(next).ask({ type: "bid" });
    assert.equal(await cluster.settle(bid), "too late");
  },
);

/** Takes bids for a minute. `open` has its other rules. */
function auction(open: object): AnyStateMachine {
  const says = (text: string) => ({ bid: { actions: answer(() => text) } });
  return machineOf({
    initial: "open",
    on: says("accepted"),
    states: {
      open: { after: { 60_000: "closed" }, ...open },
      closed: { on: says("too late") },
    },
  });
}

/** A `job` waits for 20 s, and then has these actions. */
function heldFor20s(actions: unknown): object {
  return {
    initial: "held",
    states: {
      held: { on: { job: postpone }, after: { 20_000: "free" } },
      free: { on: { job: { actions } } },
    },
  };
}

const fail = change(() => {
  throw new Error("broken");
});

for (
  const [cause, before, after] of [
    [
      "a new version takes a waiting event",
      { on: { job: postpone } },
      { on: { job: { actions: log } } },
    ],
    ["an earlier timer frees an event that throws", heldFor20s(fail)],
  ] as const
) {
  testKinds(
    storedKinds,
    `no call overtakes an overdue timer if ${cause}`,
    async (cluster) => {
      const { host, actor } = await cluster.run(auction(before));
      actor.send({ type: "job", n: 1 });
      await cluster.advance(1_000);
      await cluster.stop(host);
      await cluster.advance(100_000);
      const next = await cluster.start();
      cluster.host(next, auction(after ?? before));
      const bid = cluster.actorAt(next).ask({ type: "bid" });
      assert.equal(await cluster.settle(bid), "too late");
    },
  );
}

testKinds(
  kinds,
  "an event goes before a timer without a delay",
  async (cluster) => {
    const { actor } = await cluster.run(machineOf({
      initial: "busy",
      states: {
        busy: { on: { job: postpone }, after: { 60_000: "idle" } },
        idle: { on: { job: { actions: log } }, after: { 0: "closed" } },
        closed: {},
      },
    }));
    for (const event of eventsOf("job", upTo(2))) actor.send(event);
    await cluster.advance(70_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(2));
  },
);

const ready = sendParent({ type: "ready" });

/** Its child does `onGo` for the event `go`. `handlers` get the child's end. */
function parentOf(
  onGo: object,
  handlers: object,
): AnyStateMachine {
  const child = machineOf({
    initial: "waiting",
    states: {
      waiting: { on: { go: onGo } },
      over: { type: "final" },
      failing: { on: { go: { actions: fail } } },
    },
  });
  return machineOf(
    {
      invoke: { id: "child", src: "child", ...handlers },
      on: { go: { actions: forwardTo("child") } },
      initial: "busy",
      states: {
        busy: { on: { job: postpone, ready: "idle" } },
        idle: {
          on: {
            job: { actions: log },
            bye: { actions: logs(() => "bye") },
          },
        },
        closed: {},
      },
    },
    { child },
  );
}

const close = { target: ".closed", actions: logs(() => "end") };

const finish = { target: "over", actions: ready };

/** The child sends itself the event that fails it, so that its parent gets `ready` first. */
const crash = {
  target: "failing",
  actions: [ready, sendTo(({ self }) => self, { type: "go" })],
};

/** In the other kinds, a child's end belongs to the step in which it ends, and is retried with it. */
const inMemory = ["named", "keyed"] as const;

const bye = { actions: [ready, sendParent({ type: "bye" })] };

for (
  const [sentence, some, machine, last] of [
    ["its result", inMemory, parentOf(finish, { onDone: close }), "end"],
    ["its error", inMemory, parentOf(crash, { onError: close }), "end"],
    ["another event", kinds, parentOf(bye, {}), "bye"],
  ] as const
) {
  testKinds(
    some,
    `a full actor's events go between the event by which a child ends their wait and ${sentence}`,
    async (cluster) => {
      const { actor } = await cluster.run(machine, { postponedMax: 2 });
      for (const event of eventsOf("job", upTo(2))) actor.send(event);
      actor.send({ type: "go" });
      await cluster.advance(3_000);
      assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, last]);
      assert.deepEqual(cluster.dropped, []);
    },
  );
}

testKinds(
  storedKinds,
  "a child's error without a handler undoes the step that has made an event ready",
  async (cluster) => {
    const { actor } = await cluster.run(parentOf(crash, {}));
    actor.send({ type: "job", n: 1 });
    await assert.rejects(cluster.settle(actor.ask({ type: "go" })), /broken/);
    const { value, context } = await cluster.settle(actor.snapshot());
    assert.deepEqual([value, context.log], ["busy", []]);
  },
);

testKinds(
  kinds,
  "a parent gets the result of each child, although a ready event has started the next one",
  async (cluster) => {
    const child = machineOf({
      initial: "working",
      states: {
        working: { after: { 10_000: finish } },
        over: { type: "final" },
      },
    });
    const { actor } = await cluster.run(
      machineOf(
        {
          initial: "idle",
          on: { "xstate.done.actor.child": { actions: logs(() => "end") } },
          states: {
            idle: { on: { job: "busy" } },
            busy: {
              invoke: { id: "child", src: "child" },
              on: { job: postpone, ready: "idle" },
            },
          },
        },
        { child },
      ),
    );
    for (const event of eventsOf("job", upTo(3))) actor.send(event);
    await cluster.advance(40_000);
    const { log } = await cluster.contextOf(actor);
    assert.deepEqual(log, ["end", "end", "end"]);
  },
);

testKinds(
  kinds,
  "a new event doesn't overtake one of its type whose guard has come to pass without a step",
  async (cluster) => {
    let isOpen = false;
    const job = [{ guard: () => isOpen, actions: log }, postpone];
    const { actor } = await cluster.run(machineOf({ on: { job } }), {
      postponedMax: 2,
    });
    for (const event of eventsOf("job", upTo(2))) actor.send(event);
    await cluster.advance(100);
    isOpen = true;
    await cluster.settle(actor.ask({ type: "job", n: 3 }));
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(3));
  },
);

testKinds(
  ["durable"],
  "a call gets its turn although timers and the events that they free never pause",
  async (cluster) => {
    const child = machineOf({
      initial: "idle",
      states: {
        idle: { on: { job: "pausing" } },
        pausing: { on: { job: postpone }, after: { 100: "idle" } },
      },
    });
    const to = (({ event }: Step) => `child ${event.n}`) as never;
    const actor = cluster.actorAt(
      await cluster.startHost(
        machineOf(
          {
            invoke: upTo(12).map((n) => ({ id: `child ${n}`, src: "child" })),
            on: {
              job: { actions: sendTo(to, { type: "job" } as never) },
              ping: { actions: answer(() => "pong") },
            },
          },
          { child },
        ),
      ),
    );
    for (let round = 0; round < 40; round++) {
      for (const event of eventsOf("job", upTo(12))) actor.send(event);
    }
    await cluster.advance(1_000);
    const ping = actor.ask({ type: "ping" }, { timeoutMs: 1_000 });
    assert.equal(await cluster.settle(ping), "pong");
  },
  { link: slowAppends(10) },
);

Deno.test("no call overtakes an overdue timer after an event has cancelled one that it went before", async () => {
  let hangsUntilMs = 0;
  await using cluster = new Cluster("durable", {
    link(store, { clock }) {
      const append = store.append.bind(store);
      return Object.assign(store, {
        append: async (...given: Parameters<typeof append>) => {
          const leftMs = hangsUntilMs - clock.nowMs();
          if (leftMs > 0) await cluster.sleep(leftMs);
          return await append(...given);
        },
      });
    },
  });
  const phase = (afterMs: number, job: object) => ({
    initial: "held",
    states: {
      held: { on: { job: postpone }, after: { [afterMs]: "free" } },
      free: { on: { job } },
    },
  });
  const actor = cluster.actorAt(
    await cluster.startHost(machineOf({
      initial: "first",
      on: { note: { actions: log } },
      states: {
        // Both timers are due together, and the job leaves before the second.
        first: {
          type: "parallel",
          states: {
            a: phase(1_000, { target: "#second" }),
            b: { after: { 1_000: { actions: log } } },
          },
        },
        second: {
          id: "second",
          after: { 3_000: "closed" },
          ...phase(2_000, { actions: log }),
        },
        closed: {},
      },
    })),
  );
  actor.send({ type: "job", n: 1 });
  await cluster.advance(1_200);
  actor.send({ type: "job", n: 2 });
  await cluster.advance(200);
  hangsUntilMs = cluster.sim.clock.nowMs() + 5_000;
  actor.send({ type: "note", n: 3 });
  await cluster.advance(4_500);
  const { value } = await cluster.settle(actor.ask({ type: "note", n: 4 }));
  assert.equal(value, "closed");
});

testKinds(
  ["durable"],
  "an event that throws fails alone, although an older one leads to a target and straight back",
  async (cluster) => {
    const actor = cluster.actorAt(
      await cluster.startHost(machineOf({
        initial: "closed",
        after: { 3_000: { actions: logs(() => "timer") } },
        states: {
          closed: { on: { job: postpone, note: postpone, open: "idle" } },
          idle: {
            on: {
              job: { ...postpone, target: "checking" },
              note: { actions: fail },
            },
          },
          checking: { always: "idle" },
        },
      })),
    );
    actor.send({ type: "job" });
    const note = actor.ask({ type: "note" });
    await cluster.advance(500);
    actor.send({ type: "open" });
    await assert.rejects(cluster.settle(note), /broken/);
    await cluster.advance(5_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, ["timer"]);
  },
  { link: slowAppends(50) },
);
