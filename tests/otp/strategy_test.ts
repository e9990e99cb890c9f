import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  intensityDefault,
  isRestarted,
  type Restart,
  type Strategy,
} from "../../src/otp/mod.ts";
import {
  affected,
  type Ending,
  recordRestart,
} from "../../src/otp/strategy.ts";

const abc = ["a", "b", "c"];

Deno.test("one_for_one restarts only the failed child", () => {
  assert.deepEqual(affected("one_for_one", abc, "b"), ["b"]);
});

Deno.test("one_for_all restarts all children", () => {
  assert.deepEqual(affected("one_for_all", abc, "b"), abc);
});

Deno.test("rest_for_one restarts the failed child and those that started later", () => {
  assert.deepEqual(affected("rest_for_one", abc, "a"), abc);
  assert.deepEqual(affected("rest_for_one", abc, "b"), ["b", "c"]);
  assert.deepEqual(affected("rest_for_one", abc, "c"), ["c"]);
});

Deno.test("the affected children include the failed one, in start order", async () => {
  const strategies = fc.constantFrom<Strategy>(
    "one_for_one",
    "rest_for_one",
    "one_for_all",
  );
  const orders = fc.uniqueArray(fc.string(), { minLength: 1 });
  const runs = fc.tuple(strategies, orders, fc.nat());
  await fc.assert(fc.property(runs, ([strategy, order, pick]) => {
    const failed = order[pick % order.length]!;
    const hit = affected(strategy, order, failed);
    assert(hit.includes(failed));
    assert.deepEqual(hit, order.filter((id) => hit.includes(id)));
  }));
});

const decisions: [Restart, Ending, boolean][] = [
  ["permanent", "crashed", true],
  ["permanent", "completed", true],
  ["transient", "crashed", true],
  ["transient", "completed", false],
  ["temporary", "crashed", false],
  ["temporary", "completed", false],
];

for (const [restart, ending, expected] of decisions) {
  const fate = expected ? "starts again" : "stays away";
  Deno.test(`a ${restart} child that ${ending} ${fate}`, () => {
    assert.equal(isRestarted(restart, ending), expected);
  });
}

Deno.test("a restart counts until the window has passed, its end included", () => {
  const intensity = { restarts: 1, withinMs: 100 };
  assert.deepEqual(recordRestart([0, 50], 100, intensity), [0, 50, 100]);
  assert.deepEqual(recordRestart([0, 50], 101, intensity), [50, 101]);
});

Deno.test("the restart history does not grow beyond its window", async () => {
  const times = fc.array(fc.nat(1_000));
  await fc.assert(fc.property(times, (gaps) => {
    let nowMs = 0;
    let history: readonly number[] = [];
    for (const gap of gaps) {
      nowMs += gap;
      history = recordRestart(history, nowMs, intensityDefault);
      assert.equal(history.at(-1), nowMs);
      assert(
        history.every((atMs) => nowMs - atMs <= intensityDefault.withinMs),
      );
    }
  }));
});

Deno.test("the default budget is Elixir's: three restarts in five seconds", () => {
  assert.deepEqual(intensityDefault, { restarts: 3, withinMs: 5_000 });
});
