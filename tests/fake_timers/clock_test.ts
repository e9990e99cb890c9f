import assert from "node:assert/strict";
import { AwakeClock } from "../../src/ports/awake_clock.ts";
import { hasFakeTimers, realClock } from "../../src/ports/clock.ts";
import { fake } from "./fakes.ts";

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => realClock.setTimeout(resolve, ms));
}

/** Replaces `setTimeout` by a function that calls it, as tools for tracing do. */
function traceTimers(): Disposable & { count: number } {
  const before = setTimeout;
  const trace = {
    count: 0,
    [Symbol.dispose]: () => void (globalThis.setTimeout = before),
  };
  globalThis.setTimeout = ((fire: () => void, ms: number) => {
    trace.count++;
    return before(fire, ms);
  }) as typeof setTimeout;
  return trace;
}

for (const isTraced of [false, true]) {
  Deno.test(`${isTraced ? "traced" : "real"} timers don't make the clock drift`, async () => {
    using _trace = isTraced ? traceTimers() : undefined;
    const realStartMs = performance.now(), startMs = realClock.nowMs();
    for (let count = 0; count < 100; count++) await sleep(1.99);
    const passedMs = realClock.nowMs() - startMs;
    assert(passedMs <= performance.now() - realStartMs + 0.001);
    assert(!hasFakeTimers());
  });

  Deno.test(`${isTraced ? "traced" : "real"} timers pass while the date is frozen`, async () => {
    using _date = fake("the date alone");
    using _trace = isTraced ? traceTimers() : undefined;
    const startMs = realClock.nowMs();
    await sleep(20);
    assert(realClock.nowMs() - startMs >= 18);
  });
}

for (const style of ["FakeTime", "Vitest"] as const) {
  Deno.test(`${style}: the clock follows each tick, and never goes back`, async () => {
    const readings = [realClock.nowMs()];
    for (let round = 0; round < 2; round++) {
      using time = fake(style);
      const startMs = realClock.nowMs();
      await time.tick(86_400_000);
      assert.equal(Math.round(realClock.nowMs() - startMs), 86_400_000);
      assert.equal(Math.round(realClock.wallMs(startMs)), Date.UTC(2020, 0));
      readings.push(startMs, realClock.nowMs());
      time.setDate(0);
      readings.push(realClock.nowMs());
    }
    readings.push(realClock.nowMs());
    assert.deepEqual(readings, readings.toSorted((a, b) => a - b));
  });
}

Deno.test("Vitest: a new date doesn't move monotonic time", () => {
  using time = fake("Vitest");
  const startMs = realClock.nowMs();
  time.setDate(Date.UTC(2030, 0));
  assert.equal(realClock.nowMs(), startMs);
});

for (const style of ["FakeTime", "Vitest", "timers alone"] as const) {
  Deno.test(`${style}: a delay of a day passes without a timer for each second`, async () => {
    using time = fake(style), trace = traceTimers();
    const clock = new AwakeClock(realClock);
    clock.readUntil(new Promise(() => {}));
    let fired = 0;
    clock.setTimeout(() => fired++, 86_400_000);
    await time.tick(86_399_999);
    assert.equal(fired, 0);
    await time.tick(1);
    assert.equal(fired, 1);
    assert(trace.count < 100, `${trace.count} timers`);
  });
}
