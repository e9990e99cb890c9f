import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import { activeStates } from "../../../src/inspector/chart/state_tree.ts";
import {
  nothingLoaded,
  withPage,
} from "../../../src/inspector/page/durable/loaded.ts";
import { stateValueOf } from "../../../src/inspector/page/durable/state_value.ts";
import {
  type DurableActor,
  durablePage,
} from "../../../src/inspector/watch/durable.ts";
import { stateText } from "../../../src/inspector/watch/frame.ts";

/** Orders with the keys from `first` to before `end`. */
function orders(first: number, end: number): DurableActor[] {
  return Array.from({ length: end - first }, (_, n) => ({
    id: `order/${first + n}`,
    status: "active",
    value: "open",
    changedAtMs: 0,
  }));
}

Deno.test("a reloaded page of a list replaces its part, without gaps or repetitions", () => {
  const size = durablePage;
  const first = withPage(nothingLoaded, undefined, orders(100, 100 + size));
  assert.equal(first.isComplete, false);
  const all = withPage(first, first.actors.at(-1)!.id, orders(100 + size, 160));
  assert.deepEqual(all, { actors: orders(100, 160), isComplete: true });

  // The first ten were deleted, so that the page reaches further.
  const later = withPage(all, undefined, orders(110, 110 + size));
  assert.deepEqual(later.actors, orders(110, 160));
  const middle = withPage(later, "order/119", orders(125, 160));
  assert.deepEqual(middle, {
    actors: [...orders(110, 120), ...orders(125, 160)],
    isComplete: true,
  });
  const shorter = withPage(middle, "order/119", []);
  assert.deepEqual(shorter.actors, orders(110, 120));
});

Deno.test("the text of a state leads back to the state", () => {
  const side = { initial: "on", states: { on: {}, off: {} } };
  const chart = chartOf(createMachine({
    initial: "idle",
    states: {
      idle: {},
      done: { type: "final" },
      busy: {
        type: "parallel",
        states: {
          left: side,
          both: { type: "parallel", states: { up: side, down: {} } },
          right: side,
        },
      },
    },
  }))!;
  const values = [
    "idle",
    { busy: { left: "on", both: { up: "off", down: {} }, right: "off" } },
  ];
  for (const value of values) {
    const read = stateValueOf(chart, stateText(value));
    assert.deepEqual(activeStates(chart, read), activeStates(chart, value));
  }
});

Deno.test("names with commas and dots are read from a stored state", () => {
  const chart = chartOf(createMachine({
    type: "parallel",
    states: {
      "a, b": { initial: "v1.due", states: { v1: {}, "v1.due": {} } },
      a: { initial: "x", states: { x: {}, "x, y": {} } },
    },
  }))!;
  assert.deepEqual(stateValueOf(chart, "a, b.v1.due, a.x, y"), {
    "a, b": { "v1.due": {} },
    a: { "x, y": {} },
  });
});
