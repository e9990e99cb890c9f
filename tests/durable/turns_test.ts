/** What one turn of an actor stores, and when it stores nothing. */
import assert from "node:assert/strict";
import {
  type AnyActorRef,
  type AnyEventObject,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { shownName } from "../../src/durable/actor/notes.ts";
import { fieldsOf } from "../../src/durable/actor/terms.ts";
import { keyQueue } from "../../src/durable/actor/tickets.ts";
import type { ActorRow } from "../../src/durable/actor/turn.ts";
import { parseRecord } from "../../src/durable/format/record.ts";
import {
  accepted,
  expect,
  head,
  inbox,
  refused,
  rejected,
  Rig,
  row,
  rowOf,
  theirs,
  time,
} from "./activation_rig.ts";

const bookkeepingOf = (rig: Rig) => parseRecord(rig.append.state).bookkeeping;

/** The row of the first append for this event, without a holder, and with changes to its bookkeeping. */
function storedAfter(rig: Rig, type: string, changes: object = {}): ActorRow {
  const { append } = rig.send([{ event: { type }, isRequest: true }], {
    from: "other",
  }).give(row(undefined));
  const record = JSON.parse(append.state);
  Object.assign(record.bookkeeping, changes);
  return rowOf({ ...append, state: JSON.stringify(record) }, { holder: null });
}

/** An actor with two promises in a row, which the test settles. The transition after the first throws while `isBroken`. */
function jobs(options = {}) {
  const runs: PromiseWithResolvers<unknown>[] = [], bug = { isBroken: false };
  const job = fromPromise(() =>
    runs[runs.push(Promise.withResolvers()) - 1]!.promise
  );
  const check = assign(() => bug.isBroken ? assert.fail("bug") : {});
  const machine = createMachine(
    {
      initial: "idle",
      on: { idle: ".idle", note: { actions: () => {} } },
      states: {
        idle: { on: { go: "first" } },
        first: {
          after: { 10: { actions: () => {} } },
          invoke: { src: "job", onDone: { target: "second", actions: check } },
        },
        second: { invoke: { src: "job" } },
      },
    },
    { actors: { job } },
  );
  const settle = async (how: "resolve" | "reject") => {
    runs.at(-1)![how]("it");
    for (const _ of [1, 2, 3]) await Promise.resolve();
  };
  return { runs, bug, settle, rig: new Rig(options, "a.1", machine) };
}

Deno.test("a failed attempt is in the history, waits out its pause beside a timer, and is forgotten with its state", async () => {
  const { rig, runs, settle } = jobs({ work: { job: { attempts: 2 } } });
  rig.store("go");
  await settle("reject");
  assert.match(rig.append.steps[0]!.event, /rookery.failed/);
  rig.give(accepted).clock.advance(10);
  assert.equal(rig.give(time).append.commit.claims, false);
  assert.equal(
    bookkeepingOf(rig.give(accepted).ask("idle")).failures,
    undefined,
  );
  assert.equal(runs.length, 1);
});

Deno.test("an output with which the machine throws is kept, and delivered later without another run", async () => {
  const { rig, runs, bug, settle } = jobs();
  rig.store("go").clock.advance(10);
  rig.give(time, accepted);
  bug.isBroken = true;
  await settle("resolve");
  expect(rig.give(accepted), "resting", "problem retry");
  bug.isBroken = false;
  rig.clock.advance(1_000);
  assert.deepEqual([rig.give(time).append.value, runs.length], ["second", 1]);
});

Deno.test("the result of the only promise clears the crash count, although further work starts", async () => {
  const recoveries = { count: 1, blame: 1, resumeAtMs: 0 };
  const found = storedAfter(jobs().rig, "go", { recoveries });
  const { rig, settle } = jobs();
  assert.ok(bookkeepingOf(rig.read().give(row(found))).recoveries);
  rig.give(accepted);
  await settle("resolve");
  assert.equal(bookkeepingOf(rig).recoveries, undefined);
});

Deno.test("an event of work with which the machine throws is dropped, and the work runs on", () => {
  const rig = Rig.after("work");
  rig.fromWork("throw");
  expect(rig.give(accepted), "resting", "problem action");
});

Deno.test("the first format names no cause of a failure, so its work or else its timer stays parked", () => {
  const failures = { count: 10, reason: "bug", retryAtMs: null };
  for (const type of ["work", "remind"]) {
    const found = storedAfter(new Rig(), type, { failures });
    const rig = new Rig().read().give(row({ ...found, dueAtMs: null }));
    expect(rig, "resting", "snapshot 1");
  }
});

Deno.test("work waits for its time after crashes, also if a message comes", () => {
  const rig = new Rig(), resumeAtMs = rig.clock.wallMs() + 5_000;
  const recoveries = { count: 3, blame: 3, resumeAtMs };
  rig.ask("add").give(row(storedAfter(new Rig(), "work", { recoveries })));
  const { commit, dueAtMs } = rig.append;
  assert.deepEqual([commit.claims, dueAtMs], [false, resumeAtMs]);
});

Deno.test("a trial takes its places once, ends 10 s after its claim whatever is stored meanwhile, or when its actor leaves", () => {
  const recoveries = { count: 4, blame: 4, resumeAtMs: 0 };
  const found = storedAfter(new Rig(), "work", { recoveries });
  const rig = new Rig().ask("throw").ask("add").give(row(found));
  rig.clock.advance(1);
  while (rig.state === "writing") rig.give(accepted);
  assert.equal(rig.host.trials.places, 1);
  const before = { ...rig.activation.state };
  rig.clock.advance(5_000);
  assert.deepEqual(rig.ask("add").give(accepted).activation.state, before);
  rig.activation.abandon();
  assert.deepEqual([rig.state, rig.host.trials.places], ["unloaded", 0]);
});

Deno.test("an actor that the store names us the holder of is freed if it has nothing to do", () => {
  const found = theirs("add"), own = { ...found.head, holder: "a.1" };
  const rig = new Rig().read().give(row({ ...found, head: own }), accepted);
  assert.equal(rig.activation.isHeld, false);
  const woken = new Rig();
  woken.activation.wake("row");
  woken.give(row({ ...found, head: own }));
  assert.equal(woken.append.commit.claims, false);
});

/** An actor whose work waits for a limit, and a function that grants it. */
function waitingWork(policy: object = { concurrency: 1 }) {
  const rig = new Rig({ work: { work: policy } }).ask("work");
  const { append } = rig.give(row(undefined));
  const [{ work, queue, key }] = append.commit.tickets! as [never];
  const grant = () => {
    const answer = { resolve() {}, reject: assert.ifError };
    const place = { work, lease: "a.1", queue: keyQueue(queue, key) };
    rig.activation.grant({ type: "grant", ...place, ...answer });
    return rig;
  };
  return { rig: rig.give(accepted), found: rowOf(append), grant };
}

Deno.test("a ticket is written only when it changes, waits again after a hand-over, and goes with its work", () => {
  const { rig, grant } = waitingWork();
  assert.equal(rig.ask("add").append.commit.tickets, undefined);
  assert.equal(
    bookkeepingOf(rig.give(accepted).ask("idle")).tickets,
    undefined,
  );
  const running = waitingWork().grant().give(accepted);
  running.host.phase = "draining";
  running.activation.drain(() => {});
  const { claims, tickets } = running.append.commit;
  assert.deepEqual([claims, tickets![0]!.lease], [false, null]);
  assert.equal(grant().give(accepted).state, "verifying");
});

Deno.test("work without a limit gets no ticket", () => {
  const rig = new Rig({ work: { work: { attempts: 2 } } }).ask("work");
  assert.equal(rig.give(row(undefined)).append.commit.tickets, undefined);
});

Deno.test("waiting work gets its key when a deployment adds one, and is written only then", () => {
  const { found } = waitingWork();
  const load = (work: object) =>
    new Rig({ work: { work } }).read().give(row(found));
  expect(load({ concurrency: 1 }), "resting", "snapshot 1");
  const keyed = load({ perKey: { key: () => "k", concurrency: 1 } });
  assert.equal(keyed.append.commit.tickets![0]!.key, '"k"');
});

Deno.test("work keeps its reserved place while it runs, and its order after a rejection", () => {
  const rig = new Rig({ work: { work: { concurrency: 2 } } });
  let order = 0, freed = 0;
  rig.host.nextOrder = () => ++order;
  rig.host.takePlace = () => ({
    stored() {},
    rejected() {},
    free: () => freed++,
  });
  const [first] = rig.ask("work").give(row(undefined)).append.commit.tickets!;
  const [second] = rig.give(rejected, row(undefined)).append.commit.tickets!;
  rig.give(accepted).ask("add").give(accepted);
  assert.deepEqual([second!.order, freed], [first!.order, 1]);
});

Deno.test("calls that change nothing write nothing", () => {
  expect(
    new Rig().send([{ control: "delete" }]).give(row(undefined)),
    "unloaded",
    "done",
  );
  assert.equal(
    Rig.after("add").send([{ control: "retry" }]).state,
    "verifying",
  );
  assert.equal(Rig.after("add").ask("add").append.commit.terms, undefined);
});

Deno.test("a repeated create that finds the actor is recorded, so that a further delivery can't create the next one", () => {
  const create = [{ control: "create", input: "null" }];
  assert.equal(Rig.after("add").send(create).state, "verifying");
  assert.equal(
    Rig.after("add").send(create, { isRepeated: true }).state,
    "writing",
  );
});

Deno.test("an actor exists although its first event throws", () => {
  assert.equal(
    new Rig().ask("throw").give(row(undefined)).append.status,
    "active",
  );
});

Deno.test("an actor that needs create keeps its first emitted events for listeners that wait", () => {
  const rig = new Rig({ requireCreate: true });
  rig.send([{ control: "create", input: "null" }]).give(row(undefined));
  assert.ok(bookkeepingOf(rig).emitted);
});

Deno.test("a schedule with an invalid event fails, and the last one leaves nothing behind", () => {
  const set = (event: string) => [{
    control: "schedules",
    set: { name: "a", cron: "0 0 * * *", zone: "UTC", event },
  }];
  const rig = Rig.after("add").send(set('{"type":"xstate.stop"}'));
  expect(rig.give(head(1)), "resting", "error");
  rig.send(set('{"type":"add"}')).give(accepted);
  rig.send([{ control: "schedules", remove: "a" }]);
  assert.equal("schedules" in bookkeepingOf(rig), false);
});

Deno.test("a child takes each signal of its parent once, none of a stranger, and reads no receipts for them", () => {
  const root = { id: "r/1", incarnation: 2 };
  const signal = (signal: string, n: number, text: string) => [
    { control: "signal", signal, text, n, root },
  ];
  const first = new Rig().send(signal("start", 1, "1"), { from: "p/1" });
  assert.deepEqual(bookkeepingOf(first.give(row(undefined))).root, root);
  const found = rowOf(first.append), add = signal("event", 2, '{"type":"add"}');
  const state = found.state.replace('"outbox"', '"hasReceipts":true,"outbox"');
  const rig = new Rig().send(add, { from: "p/1" }).give(
    row({ ...found, state }),
  );
  assert.equal(rig.n, 1);
  rig.give(accepted).send(add, { from: "p/1" }).send(add, { from: "p/2" });
  assert.equal(rig.state, "verifying");
});

Deno.test("events for a type keep to its inboxes, and one for an actor that isn't durable leaves after the append", () => {
  const durable = { send() {} }, plain = { send: () => rig.log.push("sent") };
  const tell = (to: object) => ({
    actions: sendTo(to as AnyActorRef, { type: "hi" }),
  });
  const machine = createMachine(
    { on: { durable: tell(durable), plain: tell(plain) } } as never,
  );
  const rig: Rig = new Rig({}, "a.1", machine);
  Object.assign(rig.host, {
    durableIdOf: (to: object) => to === durable ? "x/1" : undefined,
  });
  rig.store("durable").ask("durable");
  assert.deepEqual(bookkeepingOf(rig).inboxTypes, ["x"]);
  expect(rig.give(accepted).store().ask("plain"), "writing");
  assert.equal(rig.give(accepted).log[0], "sent");
});

Deno.test("the reply of a custom action leaves after the commit", () => {
  const late = ({ event }: AnyEventObject) => event.reply(1);
  const machine = createMachine({ on: { late: { actions: late } } } as never);
  const rig = new Rig({}, "a.1", machine).ask("late").give(
    row(undefined),
    accepted,
  );
  assert.equal(rig.log[0], "reply 1");
});

Deno.test("a result that makes the state too large parks its actor at once", async () => {
  const big = assign({ text: () => "x".repeat(20_000) });
  const machine = createMachine({
    invoke: {
      src: fromPromise(() => Promise.resolve(1)),
      onDone: { actions: big },
    },
  } as never);
  const rig = new Rig({}, "a.1", machine).store("any");
  for (const _ of [1, 2, 3]) await Promise.resolve();
  assert.equal(rig.append.status, "parked");
});

Deno.test("a machine that is its own child can be hosted", () => {
  const actors: Record<string, unknown> = { work: fromCallback(() => {}) };
  const machine = createMachine({}, { actors } as never);
  Object.assign(machine.implementations.actors, { itself: machine });
  const rig = new Rig({ work: { work: { attempts: 2 } } }, "a.1", machine);
  assert.equal(rig.ask("any").give(row(undefined)).append.status, "active");
});

Deno.test("operators see a delay by its length or its name", () => {
  assert.deepEqual(
    ["xstate.after.500.m.a", "xstate.after.soon.m.a"].map(shownName),
    ["after 500 ms", "soon"],
  );
});

Deno.test("a trial that is stored again after a refusal takes no second place", () => {
  const recoveries = { count: 4, blame: 4, resumeAtMs: 0 };
  const found = storedAfter(new Rig(), "work", { recoveries });
  const rig = new Rig().ask("add").give(row(found), refused, accepted);
  assert.equal(rig.host.trials.places, 1);
});

Deno.test("work after crashes takes no reserved place, since its claim may have to wait", () => {
  const rig = new Rig({ work: { work: { concurrency: 2 } } });
  rig.host.takePlace = () => assert.fail("it asks for a place");
  const recoveries = { count: 1, blame: 1, resumeAtMs: 0 };
  rig.ask("work").give(row(storedAfter(new Rig(), "add", { recoveries })));
  assert.equal(rig.append.commit.tickets![0]!.lease, null);
});

Deno.test("a state doesn't fit a machine whose new work can't start in it", () => {
  const version = (invoke: object[]) =>
    createMachine({ invoke } as never, {
      actors: { work: fromCallback(() => {}) },
    });
  const input = ({ event }: AnyEventObject) => event.amount;
  const found = storedAfter(new Rig({}, "b.1", version([])), "any");
  const rig = new Rig({}, "a.1", version([{ src: "work", input }]));
  assert.match(
    rig.read().give(row(found)).state,
    /doesn't fit[^]*event.amount/,
  );
});

Deno.test("the index is written only if a field changes, and a list shows no value that is newer than its term", () => {
  const rig = new Rig({ index: { kind: () => "same" } }).store("add");
  assert.equal(rig.ask("add").append.commit.terms, undefined);
  const note = 'digest{"title":"newer"}';
  assert.deepEqual(fieldsOf({ title: "#older" }, ["title"], note), {
    fields: {},
    isComplete: false,
  });
});

Deno.test("the late failure of an action is reported as it is", async () => {
  const rig = new Rig(), errors: unknown[] = [], late = new Error("late");
  rig.host.report = (_id, { error }) => errors.push(error);
  rig.store("later").activation.abandon();
  assert.equal(rig.state, "unloaded");
  rig.failAction(late);
  await Promise.resolve();
  assert.deepEqual([errors, rig.log], [[late], []]);
});

Deno.test("a retry is stored before the timer that it makes due fires, so that a failure is blamed on its cause", () => {
  const failures = { count: 0, reason: "bug", retryAtMs: 1 };
  const rig = new Rig().read().give(
    row(storedAfter(new Rig(), "remind", { failures })),
  );
  const steps = rig.give(inbox()).append.steps.map(({ event }) => event);
  assert.deepEqual(steps, ['{"type":"rookery.retried"}']);
});
