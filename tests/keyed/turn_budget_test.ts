import assert from "node:assert/strict";
import {
  TURN_CHARS,
  TURN_MS,
  TurnBudget,
} from "../../src/keyed/turn_budget.ts";
import type { Clock } from "../../src/ports/world.ts";

/** A budget whose turns end only when the test says so. */
function rig(more: Partial<Clock> = {}) {
  const timers = new Set<() => void>(), time = { ms: 0 };
  const budget = new TurnBudget({
    nowMs: () => time.ms,
    wallMs: () => time.ms,
    setTimeout: (fire) => (timers.add(fire), fire),
    clearTimeout: (fire) => void timers.delete(fire),
    ...more,
  });
  const settled = () => new Promise((end) => setTimeout(end));
  const nextTurn = () => {
    for (const fire of [...timers]) if (timers.delete(fire)) fire();
    return settled();
  };
  return { budget, time, timers, settled, nextTurn };
}

Deno.test("tasks run in order, as many in a turn as its characters and its time allow", async () => {
  for (const limit of ["characters", "time"]) {
    const { budget, time, settled, nextTurn } = rig();
    let ran = "";
    for (const name of "abcde") {
      void budget.run(() => {
        ran += name;
        if (limit === "characters") budget.spend(TURN_CHARS / 2);
        else queueMicrotask(() => time.ms += TURN_MS / 2);
      });
    }
    for (const step of [settled, nextTurn, nextTurn]) ran += "|", await step();
    assert.equal(ran, "|ab|cd|e", limit);
  }
});

Deno.test("a task that throws rejects, and the next one runs", async () => {
  const { budget } = rig();
  const failed = budget.run(() => assert.fail("as ordered"));
  const next = budget.run(() => 2);
  await assert.rejects(failed, /as ordered/);
  assert.equal(await next, 2);
});

Deno.test("a closed budget runs what is left, and has no timer", async () => {
  const { budget, timers, settled } = rig();
  budget.spend(TURN_CHARS);
  const left = budget.run(() => budget.spend(TURN_CHARS));
  await settled();
  budget.close();
  await left;
  assert.deepEqual([budget.isSpent, timers.size], [false, 0]);
});

Deno.test("a simulated clock has a limit only while it advances", () => {
  for (const advances of [true, false]) {
    const { budget } = rig({
      watchJumps: () => () => {},
      isAdvancing: () => advances,
    });
    budget.spend(TURN_CHARS);
    assert.equal(budget.isSpent, advances);
  }
});
