import assert from "node:assert/strict";
import { SeededRandom } from "rookery/sim";
import {
  type Deadline,
  deadlineAt,
  later,
  LoadShedder,
} from "../../src/protocol/general/load_shedder.ts";
import { Pace } from "../../src/protocol/general/pace.ts";
import { scenario } from "../support/sim_scenario.ts";

const ask = (limitMs: number, madeAtMs = 0): Deadline => ({
  limitMs,
  untilMs: madeAtMs + limitMs,
});
const same = (deadline: Deadline | undefined) => deadline;

/** A shedder whose line has taken four turns of 100 ms, the last at `nowMs`. */
function moving(nowMs: number, shedder = new LoadShedder("shop")) {
  for (const _ of [1, 2]) shedder.shed([], same, nowMs - 300);
  for (const ago of [300, 200, 100, 0]) {
    shedder.took(nowMs - ago, nowMs - ago - 100);
  }
  return shedder;
}

/** The same, and flooded for timeouts of 3 s at 2,900 ms. */
function flooded(shedder = moving(2_900)) {
  shedder.offered(2_900, 10);
  shedder.shed([ask(3_000), ask(3_000)], same, 2_900);
  assert(shedder.isFlooded(2_900));
  return shedder;
}

/** The places of the refused asks. */
function shed(
  shedder: LoadShedder,
  line: readonly (Deadline | undefined)[],
  nowMs: number,
  isBatch = false,
) {
  return shedder.shed([...line.keys()], (at) => line[at], nowMs, isBatch);
}

Deno.test("a forecast alone refuses nothing", () => {
  const shedder = moving(400), line = Array(100).fill(ask(3_000));
  shedder.offered(400, 100);
  assert.deepEqual(shed(shedder, line, 400), []);
  assert.equal(shedder.refuses(100, ask(3_000, 400), 400), false);
});

Deno.test("an ask proves overload once it has less than a turn and 50 ms left", () => {
  const line = [undefined, ask(3_000)];
  assert.deepEqual(shed(moving(2_850), line, 2_850), []);
  assert.deepEqual(shed(moving(2_851), line, 2_851), [1]);
});

Deno.test("with uneven turns, the mean one decides whether an ask is about to time out", () => {
  const shedder = new LoadShedder("shop"), line = [undefined, ask(3_000)];
  let nowMs = 700;
  for (let turn = 0; turn < 12; turn++) {
    const sinceMs = nowMs;
    shedder.took(nowMs += turn % 3 ? 100 : 300, sinceMs);
  }
  assert.deepEqual(shed(shedder, line, 2_760), []);
  assert.deepEqual(shed(shedder, line, 2_790), [1]);
});

Deno.test("a line that has taken fewer than four turns refuses nothing", () => {
  const shedder = new LoadShedder("shop");
  for (const nowMs of [2_700, 2_800, 2_900]) shedder.took(nowMs, nowMs - 100);
  assert.deepEqual(shed(shedder, [undefined, ask(3_000)], 2_900), []);
});

Deno.test("an ask that waits for a batch proves overload a turn earlier", () => {
  const line = [undefined, ask(3_000)];
  assert.deepEqual(shed(moving(2_750), line, 2_750, true), []);
  assert.deepEqual(shed(moving(2_751), line, 2_751, true), [1]);
});

Deno.test("after a proof, one later ask without time to spare is refused in three turns", () => {
  const proven = () => {
    const shedder = moving(2_900);
    assert.deepEqual(shed(shedder, [undefined, ask(3_000)], 2_900), [1]);
    return shedder;
  };
  // At 3,200 ms, these have 2,950 ms left: for 27 turns, two to spare, and the margin.
  const line = Array(40).fill(ask(3_000, 3_150));
  const shedder = proven();
  assert.deepEqual(shed(shedder, line, 3_199), []);
  assert.deepEqual(shed(proven(), line, 3_200), [27]);
  assert.deepEqual(shed(shedder, line, 3_250), [26]);
  assert.deepEqual(shed(shedder, line, 3_500), []);
  assert.deepEqual(shed(shedder, line, 3_550), [23]);

  const patient = ask(3_001, 3_150), earlier = ask(3_000, 2_900);
  for (const other of [patient, earlier]) {
    assert.deepEqual(shed(proven(), Array(40).fill(other), 3_200), []);
  }
  const emptied = proven();
  shed(emptied, [undefined], 3_000);
  assert.deepEqual(shed(emptied, line, 3_200), []);
  assert.deepEqual(shed(proven(), line, 3_600), [], "it has stood still");
});

Deno.test("a line is searched once in 20 ms, or at once after the clock was set back", () => {
  const line = [undefined, ask(3_000)], shedder = moving(2_845);
  assert.deepEqual(shed(shedder, line, 2_845), []);
  assert.deepEqual(shed(shedder, line, 2_864), []);
  assert.deepEqual(shed(shedder, line, 2_865), [1]);
  assert.deepEqual(shed(shedder, [undefined, ask(1_000)], 900), [1]);
});

Deno.test("a line is searched as soon as its fourth turn has ended", () => {
  const line = [undefined, ask(3_000)], shedder = new LoadShedder("shop");
  for (const nowMs of [2_600, 2_700, 2_800]) shedder.took(nowMs, nowMs - 100);
  assert.deepEqual(shed(shedder, line, 2_895), []);
  shedder.took(2_900, 2_800);
  assert.deepEqual(shed(shedder, line, 2_900), [1]);
});

Deno.test("the ask that has its turn proves nothing", () => {
  assert.deepEqual(shed(moving(2_990), [ask(3_000)], 2_990), []);
});

Deno.test("one long pause doesn't count as the line's pace, and old turns are forgotten", () => {
  const line = [undefined, ask(3_000)], shedder = moving(400);
  shedder.took(2_800, 0);
  assert.deepEqual(shed(shedder, line, 2_800), []);
  for (let turn = 1; turn <= 16; turn++) shedder.took(2_800 + turn, 0);
  assert.deepEqual(shed(shedder, line, 2_940), []);
  assert.deepEqual(shed(shedder, line, 2_960), [1]);
});

/** A shedder that is flooded at 60 s for timeouts of 3 s. Its turns have repeated these times. */
function floodedAfter(turnsMs: readonly number[]) {
  const shedder = new LoadShedder("shop");
  for (const _ of [1, 2]) shedder.shed([], same, 0);
  const all = Array(8).fill(turnsMs).flat();
  let nowMs = 60_000 - all.reduce((sum, ms) => sum + ms);
  for (const ms of all) shedder.took(nowMs += ms, nowMs - ms);
  shedder.offered(60_000, 10_000);
  shedder.shed([ask(3_000), ask(3_000)], same, 60_000);
  assert(shedder.isFlooded(60_000));
  return shedder;
}

Deno.test("with uneven turns, only the real wait refuses an ask, and it may last as long as a slow turn", () => {
  const shedder = floodedAfter([700, ...Array(19).fill(0)]);
  assert.equal(shedder.refuses(100, ask(3_000, 59_300), 60_000), false);
  assert.equal(shedder.refuses(100, ask(3_000, 59_299), 60_000), true);
  assert.equal(shedder.isFlooded(62_799), true);
  assert.equal(shedder.isFlooded(62_800), false);
});

Deno.test("a line that moves in bursts takes a caller that has given up between them as proof", () => {
  const shedder = floodedAfter([1_000, ...Array(49).fill(0)]);
  shedder.missed(ask(10_000, 50_900), 60_900);
  const line = [...Array(5).fill(undefined), ask(10_000, 59_000)];
  assert.deepEqual(shed(shedder, line, 61_900), [5]);
});

Deno.test("a line that holds up other actors is kept to 200 ms", () => {
  const shedder = Object.assign(flooded(), { isShared: true });
  for (const nowMs of [2_950, 3_000, 3_050, 3_100]) shedder.took(nowMs, 0);
  assert.equal(shedder.refuses(4, ask(3_000, 3_100), 3_100), false);
  assert.equal(shedder.refuses(4, ask(3_000, 3_099), 3_100), true);
});

Deno.test("in a flood, a long wait proves the timeouts that are alike, and no others", () => {
  const refused = (...asks: Deadline[]) =>
    shed(flooded(), [undefined, undefined, ...asks], 2_950);
  assert.deepEqual(refused(ask(3_600, 2_449), ask(4_300, 2_449)), [2, 3]);
  assert.deepEqual(refused(ask(3_600, 2_450)), []);
  assert.deepEqual(refused(ask(3_601, 1_000)), []);
  const line = [...Array(30).fill(undefined), ask(3_000), ask(3_100, 1_000)];
  assert.deepEqual(shed(moving(2_900), line, 2_900), [30]);
});

Deno.test("a flooded line keeps a second ask in reserve, unless other lines keep its node busy", () => {
  const line = [ask(3_000, 2_000), ask(3_000, 2_001), ask(3_000, 2_002)];
  assert.deepEqual(shed(flooded(), line, 2_950), [2]);
  assert.deepEqual(flooded().shed(line, same, 2_950, false, 1), line.slice(1));
});

/** The pace after these turns. */
function paceOf(turnsMs: readonly number[]) {
  const pace = new Pace();
  for (const ms of turnsMs) pace.add(ms, 1);
  return [pace.usualMs, Math.round(pace.meanMs), pace.slowMs];
}

Deno.test("rare slow turns count toward the mean, but pauses don't", () => {
  const times = (count: number, turnsMs: number[]) =>
    Array(count).fill(turnsMs).flat();
  assert.deepEqual(paceOf(times(50, [...times(19, [1]), 381])), [1, 20, 400]);
  assert.deepEqual(paceOf([9_000, 50, 50, 50]), [50, 50, 50]);
  const paused = (pauses: number) =>
    paceOf([...times(pauses, [9_000]), ...times(58, [50])]);
  assert.deepEqual(paused(3), [50, 50, 50]);
  assert.deepEqual(paused(5), [50, 760, 9_000]);
  assert.deepEqual(paceOf(times(100, [100]).concat(times(4_100, [0]))), [
    0,
    0,
    0,
  ]);
});

Deno.test("a batch that stalls counts as one turn toward the median", () => {
  const pace = new Pace();
  for (const ms of [100, 100, 9_000]) pace.add(ms, 100);
  assert.deepEqual([pace.usualMs, pace.meanMs, pace.slowMs], [1, 1, 100]);
});

Deno.test("only the asks that can't finish in time are refused, and they make room for others", () => {
  const line = [undefined, ask(3_000), ask(3_000, 150), ask(3_000, 249)];
  assert.deepEqual(shed(moving(2_900), line, 2_900), [1, 3]);
});

Deno.test("sends, more patient callers and those who don't wait for one turn are never refused", () => {
  const spared = [undefined, ask(3_001), ask(150, 2_800)];
  const line = [...Array(40).fill(undefined), ask(3_000), ask(151, 2_890)];
  const patient = [ask(3_001, 2_000), undefined, ask(150, 2_800)];
  assert.deepEqual(shed(moving(2_900), [...line, ...patient], 2_900), [40, 41]);
  const shedder = flooded();
  for (const each of spared) assert(!shedder.refuses(50, each, 2_900));
});

Deno.test("a burst whose end is refused starts no flood", () => {
  const shedder = moving(2_900);
  shedder.offered(2_900, 4);
  assert.deepEqual(shed(shedder, [undefined, ask(3_000)], 2_900), [1]);
  assert.equal(shedder.isFlooded(2_900), false);
});

Deno.test("in a flood, an ask waits for 500 ms, or a quarter of its time, and earlier waits count", () => {
  const shedder = flooded();
  const room = (limitMs: number, waitedMs = 0) => {
    const deadline = deadlineAt(
      2_900,
      later({ limitMs, waitedMs: 0 }, waitedMs),
    );
    let ahead = 0;
    while (!shedder.refuses(ahead + 1, deadline, 2_900)) ahead++;
    return ahead;
  };
  assert.deepEqual(
    [room(3_000), room(1_600), room(3_000, 200), room(3_000, 2_000)],
    [5, 4, 3, 2],
  );
});

Deno.test("a flooded line of quick steps has room for 50 ms of work, however long its asks have waited", () => {
  const shedder = floodedAfter(Array(20).fill(1));
  assert.equal(shedder.refuses(50, ask(3_000, 58_000), 60_000), false);
  assert.equal(shedder.refuses(51, ask(3_000, 58_000), 60_000), true);
});

Deno.test("in a flood, each ask of a batch must outlast the whole batch", () => {
  const line = [ask(3_000, 500)];
  assert.deepEqual(shed(flooded(), line, 2_950), []);
  assert.deepEqual(shed(flooded(), line, 2_950, true), [0]);
});

Deno.test("a flood ends a second after its last ask", () => {
  const shedder = flooded();
  shedder.offered(2_900, 1_000);
  assert.equal(shedder.isFlooded(3_899), true);
  assert.equal(shedder.isFlooded(3_900), false);
});

Deno.test("a line with long batches remembers a flood for four of them", () => {
  const shedder = flooded();
  shedder.batchMs = 1_000;
  shedder.offered(2_900, 1_000);
  assert.equal(shedder.isFlooded(6_899), true);
  assert.equal(shedder.isFlooded(6_900), false);
});

Deno.test("a line follows the flood of another for a second, and doesn't pass it on", () => {
  const [follower, third] = [moving(2_900), moving(2_900)];
  follower.follow(flooded(), 2_900);
  third.follow(follower, 2_900);
  assert.equal(third.isFlooded(2_900), false);
  assert.equal(follower.refuses(6, ask(3_000, 2_900), 2_900), true);
  assert.equal(follower.isFlooded(3_999), true);
  assert.equal(follower.isFlooded(4_000), false);
});

Deno.test("the events of other flooded lines count toward the least length", () => {
  const waited = ask(3_000, 2_000);
  assert.equal(flooded().refuses(2, waited, 2_900), false);
  assert.equal(flooded().refuses(2, waited, 2_900, 1), true);
});

Deno.test("a flood ends although the load stays close to the actor's rate", () => {
  const shedder = flooded();
  for (let nowMs = 3_000; nowMs <= 4_800; nowMs += 100) shedder.offered(nowMs);
  assert.equal(shedder.isFlooded(4_899), true);
  assert.equal(shedder.isFlooded(4_900), false);
});

Deno.test("a caller that gives up late proves overload, but only in a line that moves", () => {
  const refusedAfter = (missed: Deadline, nowMs: number) => {
    const shedder = moving(2_000);
    shedder.missed(missed, nowMs);
    const line = [...Array(40).fill(undefined), ask(3_000, nowMs)];
    return shed(shedder, line, nowMs);
  };
  assert.deepEqual(refusedAfter(ask(3_000), 2_000), [40]);
  assert.deepEqual(refusedAfter(ask(3_000, 600), 2_000), []);
  assert.deepEqual(refusedAfter(ask(3_000), 2_601), []);
});

Deno.test("a line that overflows for a second is flooded, and keeps the asks that it has", () => {
  const shedder = moving(400), floods: number[] = [];
  for (let nowMs = 400; nowMs <= 1_400; nowMs += 100) {
    shedder.took(nowMs + 100, 0);
    shedder.offered(nowMs + 100, 2);
    shedder.overflowed(20, ask(60_000, nowMs), nowMs + 100);
    if (shedder.isFlooded(nowMs + 100)) floods.push(nowMs + 100);
  }
  assert.deepEqual(floods, [1_500]);
  const line = [...Array(20).fill(ask(60_000, 1_000)), ask(60_000, 1_500)];
  assert.deepEqual(shed(shedder, line, 1_500), [20]);
});

Deno.test("a line that stands still isn't flooded by overflowing", () => {
  const shedder = moving(400);
  for (let nowMs = 500; nowMs <= 3_000; nowMs += 100) {
    shedder.offered(nowMs, 2);
    shedder.overflowed(20, ask(60_000, nowMs), nowMs);
    assert.equal(shedder.isFlooded(nowMs), false, `at ${nowMs} ms`);
  }
});

Deno.test("events that come before a line knows its pace count as no excess", () => {
  const shedder = new LoadShedder("shop");
  shedder.offered(2_600, 100);
  moving(2_900, shedder);
  assert.deepEqual(shed(shedder, [undefined, ask(3_000)], 2_900), [1]);
  assert.equal(shedder.isFlooded(2_900), false);
});

Deno.test("a calm line doesn't end the flood that another has passed on", () => {
  const follower = moving(2_900);
  follower.follow(flooded(), 2_900);
  follower.follow(moving(2_900), 2_900);
  assert.equal(follower.isFlooded(2_900), true);
});

Deno.test("the listener gets each refusal, and the turns of the second after it", () => {
  const told: string[] = [];
  const shedder = flooded(moving(
    2_900,
    new LoadShedder("shop/1", {
      refused: (actor) => told.push(`refused ${actor}`),
      served: (actor) => told.push(`served ${actor}`),
    }),
  ));
  const error = shedder.refusal();
  for (const nowMs of [3_000, 3_899, 3_900]) shedder.took(nowMs, nowMs - 100);
  assert.deepEqual(told, ["refused shop/1", "served shop/1", "served shop/1"]);
  assert.match(error.message, /^shop\/1 is busy: .* hasn't processed this one/);
  assert("isActorFull" in error);
});

interface Call {
  readonly atMs: number;
  readonly deadline: Deadline | undefined;
  turnAtMs?: number;
  isRefused?: boolean;
}

/** Serves the calls in their order. Without a shedder, it refuses none. */
function serve(calls: readonly Call[], stepMs: number, shedder?: LoadShedder) {
  const all: Call[] = calls.map((call) => ({ ...call }));
  let line: Call[] = [], freeAtMs = 0;
  const workUntil = (untilMs: number) => {
    while (line.length > 0 && freeAtMs <= untilMs) {
      shedder?.took(freeAtMs, line[0]!.atMs);
      const late = shedder?.shed(line, (it) => it.deadline, freeAtMs) ?? [];
      for (const call of late) call.isRefused = true;
      line = line.filter(({ isRefused }) => !isRefused);
      if (line.length === 0) return;
      line.shift()!.turnAtMs = freeAtMs;
      freeAtMs += stepMs;
    }
  };
  for (const call of all) {
    const { atMs, deadline } = call;
    workUntil(atMs);
    shedder?.offered(atMs);
    if (freeAtMs <= atMs) {
      call.turnAtMs = atMs;
      freeAtMs = atMs + stepMs;
    } else if (shedder?.refuses(line.length + 1, deadline, atMs)) {
      call.isRefused = true;
    } else line.push(call);
  }
  workUntil(Infinity);
  return all;
}

function dice(seed: number) {
  const random = new SeededRandom(seed);
  const chance = () =>
    (new DataView(random.bytes(4).slice().buffer).getUint32(0) + 0.5) / 2 ** 32;
  const between = (least: number, most: number) =>
    least * (most / least) ** chance();
  /** The times of random arrivals. */
  function* arrivals(fromMs: number, toMs: number, gapMs: number) {
    for (let ms = fromMs; ms < toMs; ms += -Math.log(chance()) * gapMs) {
      yield ms;
    }
  }
  return { chance, between, arrivals };
}

scenario("no ask is refused if all would be answered in time", (seed) => {
  const { between, arrivals } = dice(seed);
  for (let round = 0; round < 50; round++) {
    const stepMs = between(2, 500), times: number[] = [];
    for (let phase = 0; phase < 5; phase++) {
      const fromMs = phase * 40 * stepMs, gapMs = stepMs / between(0.2, 10);
      times.push(...arrivals(fromMs, fromMs + 40 * stepMs, gapMs));
    }
    // Each caller has only just enough time.
    const calls = serve(times.map((atMs) => ({ atMs })) as Call[], stepMs)
      .map(({ atMs, turnAtMs }) => ({
        atMs,
        deadline: ask(turnAtMs! - atMs + between(51, 500), atMs),
      }));
    const served = serve(calls, stepMs, new LoadShedder("shop"));
    assert.equal(served.filter(({ isRefused }) => isRefused).length, 0);
  }
});

scenario(
  "a flooded line answers in time, stays short, and forgets the flood",
  (seed) => {
    const { chance, between, arrivals } = dice(seed);
    for (let round = 0; round < 20; round++) {
      const stepMs = between(10, 100), limitMs = between(2_000, 6_000);
      const factor = between(2, 8), endMs = 8 * limitMs;
      const name = JSON.stringify({ round, stepMs, limitMs, factor });
      const rush = [...arrivals(0, endMs, stepMs / factor)].map((atMs) => {
        const draw = chance() * factor;
        const deadline = ask(draw < 0.1 ? 10 * limitMs : limitMs, atMs);
        return { atMs, deadline: draw < 0.05 ? undefined : deadline };
      });
      const atMs = endMs + 1_100, length = Math.floor((limitMs - 300) / stepMs);
      const burst = Array(length).fill({ atMs, deadline: ask(limitMs, atMs) });
      const all = serve([...rush, ...burst], stepMs, new LoadShedder("shop"));

      const spared = all.filter(({ atMs, deadline }) =>
        atMs > endMs || deadline?.limitMs !== limitMs
      );
      assert(spared.every(({ isRefused }) => !isRefused), name);
      const served = all.filter(({ atMs, isRefused }) =>
        atMs > endMs / 2 && atMs < endMs && !isRefused
      );
      assert(served.length * stepMs >= 0.9 * endMs / 2, name);
      for (const { atMs, turnAtMs, deadline } of served) {
        if (deadline?.limitMs !== limitMs) continue;
        assert(turnAtMs! - atMs <= 500 + 2 * stepMs, name);
      }
    }
  },
);

Deno.test("two overflows with a calm between them start no flood", () => {
  const shedder = moving(400);
  for (const nowMs of [400, 2_000]) {
    shedder.took(nowMs, nowMs - 100);
    shedder.offered(nowMs, 10);
    shedder.overflowed(20, ask(60_000, nowMs), nowMs);
  }
  assert.equal(shedder.isFlooded(2_000), false);
});

Deno.test("an event without a time has no deadline", () => {
  assert.equal(deadlineAt(0, undefined), undefined);
});

Deno.test("the usual turn is that of the latest turns", () => {
  const turnsMs = [...Array(40).fill(100), ...Array(9).fill(30)];
  assert.equal(paceOf(turnsMs)[0], 30);
});
