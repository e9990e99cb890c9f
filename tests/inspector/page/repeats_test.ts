import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { EventRow } from "../../../src/inspector/page/actor/event_rows.ts";
import { withRepeatsFolded } from "../../../src/inspector/page/actor/repeats.ts";

/** Events such as `tick` or `tick>over`, which leads to the state `over`. */
function rowsOf(events: readonly string[], everyMs = 100): EventRow[] {
  let value = "on";
  return events.map((event, number) => {
    const before = value, [type = "", target = value] = event.split(">");
    const atMs = number * everyMs;
    value = target;
    const step = { number, atMs, type, to: "x:1", value };
    return { key: `${number}`, atMs, isLater: false, step, before };
  });
}

const times = (count: number, ...events: string[]): string[] =>
  Array(count).fill(events).flat();

const folded = (rows: readonly EventRow[]) =>
  withRepeatsFolded(rows).map(({ step, count }) =>
    `${step!.type}${count ? ` ${count}` : ""}`
  );

Deno.test("ticks between two other events are one row, and a tick that changes the state is its own", () => {
  const events = [...times(30, "tick"), "join", "tick", "tick", "tick>over"];
  assert.deepEqual(folded(rowsOf(events)), [
    "tick 30",
    "join",
    "tick 2",
    "tick",
  ]);
});

Deno.test("ticks that take turns, or go back and forth between states, are folded too", () => {
  assert.deepEqual(folded(rowsOf(times(20, "move", "draw"))), [
    "move 20",
    "draw 20",
  ]);
  assert.deepEqual(folded(rowsOf(times(20, "blink>off", "blink>on"))), [
    "blink 20",
    "blink 20",
  ]);
});

Deno.test("slow events, a few quick ones and crashes keep their rows", () => {
  assert.deepEqual(folded(rowsOf(times(30, "pay"), 400)), times(30, "pay"));
  assert.deepEqual(folded(rowsOf(times(11, "pay"), 1)), times(11, "pay"));
  assert.deepEqual(folded(rowsOf(times(12, "pay"), 1)), ["pay 12"]);
  const crash = {
    sequence: 1,
    atMs: 0,
    path: "a",
    context: {},
    causes: [],
    stack: [],
  };
  const crashes = rowsOf(times(20, "kick")).map((row) => ({ ...row, crash }));
  assert.deepEqual(folded(crashes), times(20, "kick"));
});

Deno.test("folding counts each event once, and keeps the rows in order of time with keys of their own", async () => {
  const event = fc.constantFrom(
    ...times(8, "tick", "draw"),
    "join",
    "go>off",
    "go>on",
  );
  await fc.assert(fc.property(fc.array(event, { size: "large" }), (events) => {
    const rows = withRepeatsFolded(rowsOf(events));
    const moments = rows.map(({ atMs }) => atMs);
    assert.equal(
      rows.reduce((sum, { count = 1 }) => sum + count, 0),
      events.length,
    );
    assert.deepEqual(moments, moments.toSorted((a, b) => a - b));
    assert.equal(new Set(rows.map(({ key }) => key)).size, rows.length);
  }));
});
