/** Changes of machines that the oracle's edits don't make, and `migrate`. */
// deno-lint-ignore-file no-explicit-any -- the machines' types are not the subject
import assert from "node:assert/strict";
import { effectId } from "rookery/durable";
import {
  assign,
  createActor,
  createMachine,
  fromCallback,
  fromPromise,
  fromTransition,
  raise,
  stopChild,
} from "xstate";
import { job, Site } from "./site.ts";
import { migrating } from "../support/migrations.ts";

const quick = fromPromise(() => Promise.resolve());
const endless = fromCallback(() => {});
const actors = {
  quick,
  endless,
  count: fromTransition((n: number) => n + 1, 0),
};
const ended = { initial: "x", states: { x: { type: "final" } } };
const tick = {
  actions: assign({ n: ({ context }: any) => (context.n ?? 0) + 1 }),
};

for (
  const [what, busy] of Object.entries({
    delay: { after: { 20_000: "done" } },
    invoke: { invoke: { src: quick, onDone: "done" } },
    always: { always: "done" },
    region: {
      type: "parallel",
      states: { a: { after: { 100: "#job.done" } } },
    },
  })
) {
  Deno.test(`a woken actor starts a new ${what} without a message, also under the same version`, async () => {
    await using site = new Site();
    await site.begin(job({}, {}, { version: "1" }));
    const next = job(busy, {}, { version: "1" });
    await site.deploy(next);
    assert.equal((await site.check(next, true)).additions.length, 1);
    await site.sim.advanceAsync(25_000);
    assert.equal((await site.store.list({ limit: 1 }))[0]!.value, "done");
  });
}

for (
  const [reason, before, after] of [
    [
      "reads event.cents",
      {},
      { invoke: { src: quick, input: ({ event }: any) => event.cents } },
    ],
    [
      "may repeat the child",
      { invoke: { id: "a", src: "quick" } },
      { invoke: { id: "b", src: "quick" } },
    ],
    [
      "put it last",
      { invoke: { src: endless } },
      { invoke: [{ src: quick }, { src: endless }] },
    ],
    ["No active state invokes", { invoke: { id: "a", src: "endless" } }, {}],
    [
      "another kind of logic",
      { invoke: { src: endless } },
      { invoke: { src: createMachine({}) } },
    ],
    [
      'waits for "xstate.done.actor',
      { invoke: { src: quick } },
      { invoke: { src: quick, onDone: "done" } },
    ],
    ['waits for "xstate.done.state', ended, { ...ended, onDone: "done" }],
    ["would be done", {}, { type: "final" }],
    [
      "no longer parallel",
      { type: "parallel", states: { a: {}, b: {} } },
      { initial: "a", states: { a: {}, b: {} } },
    ],
    [
      "never finishes",
      { invoke: { id: "a", src: "endless" } },
      { invoke: { id: "a", src: "quick", onDone: "done" } },
    ],
    [
      "other logic at this position",
      { invoke: { src: "endless" } },
      { invoke: [{ src: "quick" }, { src: "endless" }] },
    ],
  ] as const
) {
  Deno.test(`the check and callers learn of a misfit: ${reason}`, async () => {
    await using site = new Site();
    await site.begin(job(before, actors));
    await site.after(100);
    const next = job(after, actors);
    assert.match(
      (await site.check(next)).reasons[0]!.reason,
      new RegExp(reason),
    );
    await site.deploy(next);
    await assert.rejects(site.after(0), new RegExp(reason));
  });
}

const remind = (type: string): any => ({
  entry: raise({ type }, { delay: 60_000 }),
  on: { [type]: "done" },
});

for (
  const [doubt, before, after] of [
    ['handles the delayed event "old"', remind("old"), { on: { new: "done" } }],
    ['waits for the delayed event "new"', {}, remind("new")],
    [
      'continues with "endless"',
      { invoke: { id: "a", src: "endless" } },
      { invoke: { id: "a", src: "quick" } },
    ],
    [undefined, remind("a.b"), { on: { "a.*": "done" } }],
    [undefined, remind("a"), { ...remind("a"), on: { a: "failed" } }],
  ] as const
) {
  Deno.test(`the check doubts ${doubt ?? `nothing about ${Object.keys(after.on)}`}`, async () => {
    await using site = new Site();
    await site.begin(job(before, actors));
    await site.stop();
    assert.deepEqual((await site.check(job(before, actors))).doubts, []);
    const { misfits, doubts } = await site.check(job(after, actors));
    assert.deepEqual([misfits, doubts.length], [0, doubt ? 1 : 0]);
    if (doubt) assert.match(doubts[0]!.reason, new RegExp(doubt));
  });
}

Deno.test("a timer that migrate adds is stored by the first load, and can be cancelled", async () => {
  for (const leaves of [false, true]) {
    await using site = new Site();
    await site.begin(job({}));
    await site.deploy(
      job({
        after: { 90_000: "done" },
        on: { again: { target: "busy", reenter: true } },
      }),
      {
        migrate: migrating((stored) => ({
          ...stored,
          timers: [{
            event: { type: "xstate.after.90000.job.busy" },
            dueAtMs: site.sim.clock.wallMs() + 20_000,
          }],
        })),
      },
    );
    await site.after(0);
    if (leaves) await site.ask("again");
    assert.equal((await site.after(21_000)).value, leaves ? "busy" : "done");
  }
});

Deno.test("migrate can keep a new delay from starting, and must give a timer a time", async () => {
  await using site = new Site();
  await site.begin(job({}));
  const next = job({ after: { 100: "done" }, on: { tick } });
  await site.deploy(next, {
    migrate: migrating((stored) => ({
      ...stored,
      timers: [{ event: { type: "x" }, dueAtMs: NaN }],
    })),
  });
  await assert.rejects(site.after(0), /timers\[0\] needs/);
  await site.deploy(next, {
    migrate: migrating((stored) => ({
      ...stored,
      settled: ["xstate.after.100.job.busy"],
    })),
  });
  await site.ask("tick");
  await site.after(10_000);
  assert.equal((await site.after(10_000)).value, "busy");
});

Deno.test("work that migrate renames keeps its effect id, and a copy gets its own", async () => {
  await using site = new Site();
  const ids: string[] = [];
  const work = fromCallback(({ self }) => void ids.push(effectId(self)));
  const machine = (...names: string[]): unknown =>
    job({ invoke: names.map((id) => ({ id, src: "work" })) }, { work });
  await site.begin(machine("a"));
  await site.deploy(machine("b"), {
    migrate: migrating((stored) => ({
      ...stored,
      children: { b: stored.children.a! },
    })),
  });
  await site.after(5_000);
  await site.deploy(machine("b", "c"), {
    migrate: migrating((stored) => {
      const [child] = Object.values(stored.children);
      return { ...stored, children: { b: child!, c: child! } };
    }),
  });
  await site.after(5_000);
  assert.deepEqual(ids.map((id) => ids.indexOf(id)).sort(), [
    0,
    0,
    0,
    ids.findIndex((id) => id !== ids[0]),
  ]);
});

Deno.test("a state in the first format starts only what its machine could not have left undone", async () => {
  await using site = new Site();
  const state = JSON.stringify({
    machine: {
      snapshot: {
        status: "active",
        value: "busy",
        context: {},
        children: {
          k: { src: "count", snapshot: { status: "active", context: 0 } },
        },
      },
      timers: [],
      // Work that the child has replaced.
      running: { "/k": 1 },
      lastNumber: 1,
    },
    bookkeeping: {
      version: "1",
      senders: [],
      answers: [],
      outbox: [],
      lastSent: 0,
    },
  });
  await site.store.append([{
    id: "job/1",
    seq: 0,
    state,
    writer: "",
    dueAtMs: null,
    status: "active",
    value: "busy",
    commit: undefined,
    steps: [],
  }]);
  const found = async (busy: object, version: string): Promise<number[]> => {
    const { misfits, additions, doubts } = await site.check(
      job(busy, actors, { version }),
    );
    return [misfits, additions.length, doubts.length];
  };
  const invoke = { id: "a", src: "endless" };
  const over = {
    after: { 100: tick },
    invoke,
    on: { stop: { actions: stopChild("a") } },
  };
  assert.deepEqual(await found(over, "1"), [0, 0, 0]);
  assert.deepEqual(await found(over, "1.1"), [0, 0, 2]);
  assert.deepEqual(await found({ after: { 100: "done" }, invoke }, "1"), [
    0,
    2,
    0,
  ]);
});

Deno.test("an actor that XState has left in two states of one region continues", async () => {
  // XState sees no conflict between the two transitions for `go`.
  const machine = createMachine({
    version: "1",
    type: "parallel",
    states: {
      side: { on: { go: { target: "main", reenter: true } } },
      main: {
        initial: "first",
        states: {
          first: { initial: "x", states: { x: {} }, on: { skip: "second" } },
          second: {
            initial: "y",
            states: {
              y: { on: { go: "back", next: "z" } },
              z: {},
              back: { type: "history", history: "deep" },
            },
          },
        },
      },
    },
  });
  const plain = createActor(machine).start();
  for (const type of ["skip", "go"]) plain.send({ type });
  assert.deepEqual(plain.getSnapshot().value, {
    side: {},
    main: { first: "x", second: "y" },
  });
  plain.send({ type: "next" });
  await using site = new Site();
  await site.deploy(machine);
  for (const type of ["skip", "go"]) await site.ask(type);
  await site.deploy(machine);
  const stored = (await site.store.load("job/1"))!;
  assert.deepEqual((await site.ask("next")).value, plain.getSnapshot().value);

  // The same state in the first format.
  const record = JSON.parse(stored.state);
  delete record.machine.snapshot.settled;
  record.machine.running = {};
  await site.store.append([{
    id: "job/2",
    seq: 0,
    state: JSON.stringify(record),
    writer: "",
    dueAtMs: null,
    status: "active",
    value: "",
    commit: undefined,
    steps: [],
  }]);
  site.key = "2";
  assert.deepEqual((await site.ask("next")).value, plain.getSnapshot().value);
});
