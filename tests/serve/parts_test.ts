/**
 * The small parts of a server, each without a node.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { ActorError } from "../../src/api/actor_error.ts";
import { Allowances } from "../../src/serve/allowance.ts";
import { Beats } from "../../src/serve/beats.ts";
import { EventStream } from "../../src/serve/event_stream.ts";
import { Feeds } from "../../src/serve/feeds.ts";
import { freeze, jsonOf } from "../../src/serve/json.ts";
import { resolve } from "../../src/serve/options.ts";
import { Presences } from "../../src/serve/presence.ts";
import { actorIn } from "../../src/serve/report.ts";
import { Sessions } from "../../src/serve/session.ts";
import { VirtualClock } from "../../src/sim/clock.ts";

const { limits } = resolve({}, {});

/** Feeds of an actor that has a newer state whenever it is asked, up to the fifth. */
function busyActor() {
  const clock = new VirtualClock();
  const feeds = new Feeds(clock, 50, new Beats(clock, 50));
  const stateOf = (version: number) => ({ epoch: "", version, snapshot: {} });
  const actor: any = {
    name: "room/1",
    reads: 0,
    observe: () => Promise.resolve(stateOf(++actor.reads)),
    async *observations(_: unknown, __: unknown, signal: AbortSignal) {
      actor.signal = signal;
      for (let n = 1; n <= 5 && !signal.aborted; n++) yield stateOf(n);
    },
  };
  const follow = (next: (version: number) => void) =>
    feeds.follow(actor, "snapshots", stateOf(0) as any, {
      next: ({ version }) => next(version),
      fail: assert.ifError,
    });
  return { clock, feeds, actor, follow };
}

Deno.test("reads that begin during a read share the next one, and its snapshot is frozen", async () => {
  const { feeds, actor } = busyActor();
  const all = await Promise.all(
    [1, 2, 3].map(() => feeds.read(actor, "snapshots")),
  );
  assert.deepEqual(all.map(({ version }) => version), [1, 2, 2]);
  assert.ok(Object.isFrozen(all[1]!.snapshot));
});

Deno.test("after two changes in quick succession, a feed asks once in updateMs, and a newcomer gets its latest state at once", async () => {
  const { clock, follow } = busyActor();
  const first: number[] = [], newcomer: number[] = [];
  follow((version) => first.push(version));
  await clock.advanceAsync(60);
  follow((version) => newcomer.push(version));
  assert.deepEqual([first, newcomer], [[1, 2, 3, 4], [4]]);
});

Deno.test("a feed ends with its last follower, during an update or a pause, and leaves no timer", async () => {
  for (const isDuringUpdate of [true, false]) {
    const { clock, actor, follow } = busyActor();
    const leave: () => void = follow((version) =>
      isDuringUpdate && version === 3 && leave()
    );
    await clock.advanceAsync(1);
    if (!isDuringUpdate) leave();
    assert.deepEqual([actor.signal.aborted, clock.timersWaiting], [true, 0]);
  }
});

Deno.test("what needs no wait gets no timer", () => {
  const clock = new VirtualClock();
  assert.equal(new Allowances(clock, limits).until(clock.nowMs()), undefined);
  assert.equal(new Beats(clock, limits.updateMs).join("room/1"), undefined);
  assert.equal(clock.timersWaiting, 0);
});

Deno.test("the allowances of users who are quiet again leave the memory", async () => {
  setFlagsFromString("--expose-gc");
  const clock = new VirtualClock(), allowances = new Allowances(clock, limits);
  const [first] = Array.from({ length: 300 }, () => {
    const socket = {};
    allowances.take(socket);
    allowances.answered(socket);
    clock.advance(1_000);
    return new WeakRef(socket);
  });
  await setImmediate();
  runInNewContext("gc")();
  assert.equal(first!.deref(), undefined);
  assert.ok(allowances.take("still in use") <= clock.nowMs());
});

Deno.test("a view shares the plain parts of a frozen snapshot, and copies the others as JSON", () => {
  const plain = { list: [{ n: 1 }] }, odd = { list: [undefined, () => {}] };
  assert.equal(freeze({ plain, odd }), false);
  assert.ok(Object.isFrozen(plain.list[0]));
  const view: any = jsonOf({ plain, odd });
  assert.equal(view.plain, plain);
  assert.deepEqual(view.odd, { list: [null, null] });
});

Deno.test("a part that snapshots share is read only for the first of them", () => {
  let reads = 0;
  const part = {
    get n() {
      return ++reads;
    },
  };
  for (const _ of "12") freeze({ part });
  assert.equal(reads, 1);
});

Deno.test("a report names an actor only if the body does", () => {
  assert.deepEqual(
    [{ type: "a", key: "1" }, { type: "a" }, { key: "1" }, { type: 1 }, null]
      .map(actorIn),
    ["a/1", "a", undefined, undefined, undefined],
  );
});

Deno.test("a report of who is present that doesn't arrive ends no subscription, but a wrong one does", async () => {
  for (const error of [new ActorError("late", "timeout"), new TypeError()]) {
    const clock = new VirtualClock(), failures: unknown[] = [];
    new Presences(clock).visit(
      { name: "room/1", reportPresent: () => Promise.reject(error) },
      { id: "ann", fail: (error) => failures.push(error) },
    );
    await clock.advanceAsync(1);
    assert.deepEqual(failures, error instanceof TypeError ? [error] : []);
  }
});

Deno.test("a stream that is dismissed before its response begins ends that at once, and counts as ended once", async () => {
  const clock = new VirtualClock(), log: string[] = [];
  const sessions = new Sessions();
  const service: any = {
    clock,
    limits: { ...limits, streamsPerCaller: 1 },
    admission: { identify: {}, authorize: {} },
    warn() {},
  };
  async function open() {
    const stream = new EventStream(service, sessions, {} as any);
    await stream.open(() => ({ caller: "ann" }) as any, {
      revision: 4,
      subscriptions: [{ type: "a" }],
    });
    return stream;
  }
  const stream = await open();
  sessions.dismiss();
  stream.start({
    write: (text) => log.push(text) > 0,
    end: () => log.push("end"),
  });
  assert.deepEqual([log, clock.timersWaiting], [["end"], 0]);
  await open();
  stream.end();
  await assert.rejects(open, /can have 1 streams/);
});

Deno.test("each version of a list with dates has the JSON of its own items", () => {
  const [a, b] = [{ at: new Date(1) }, { at: new Date(2) }];
  let before: object | undefined;
  for (
    const list of [[a], [a, undefined], [b, a, 1], [b], [undefined, b], []]
  ) {
    const state = { list };
    freeze(state, before);
    assert.deepEqual(jsonOf(list), JSON.parse(JSON.stringify(list)));
    before = state;
  }
});
