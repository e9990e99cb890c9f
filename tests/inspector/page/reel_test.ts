import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import type { StateValue } from "../../../src/inspector/watch/frame.ts";
import type { Phase } from "../../../src/inspector/page/timeline/actor_history.ts";
import {
  barsOf,
  nextBars,
  scaleOf,
  ticksOf,
} from "../../../src/inspector/page/timeline/reel.ts";

/** 1 px for each ms. */
const window = { fromMs: 0, toMs: 1_000, width: 1_000 };
const phase = (
  fromMs: number,
  value: StateValue,
  isRestart = false,
): Phase => ({ fromMs, value, isRestart });
const textsOf = (phases: readonly Phase[]) =>
  barsOf(phases, window, 900).map(({ track, tracks, fromMs, toMs, name }) =>
    `${name} ${track + 1}/${tracks} ${fromMs}-${toMs}`
  ).sort();

Deno.test("each parallel region has a track, and a state ends only in its own", () => {
  assert.deepEqual(
    textsOf([
      phase(0, "closed"),
      phase(100, { open: { door: "in", light: "on" } }),
      phase(300, { open: { door: "out", light: "on" } }),
    ]),
    [
      "closed 1/1 0-100",
      "in 1/2 100-300",
      "on 2/2 100-900",
      "out 1/2 300-900",
    ],
  );
});

Deno.test("a restart begins a new bar, even in the same state", () => {
  assert.deepEqual(textsOf([phase(0, "a"), phase(400, "a", true)]), [
    "a 1/1 0-400",
    "a 1/1 400-900",
  ]);
});

Deno.test("states that are too short to see are joined", () => {
  const many = Array.from(
    { length: 500 },
    (_, at) => phase(at, at % 2 ? "a" : "b"),
  );
  assert.deepEqual(textsOf([...many, phase(500, "end")]), [
    " 1/1 0-500",
    "end 1/1 500-900",
  ]);
});

Deno.test("one tick stands for all events that are too close, and shows whether the context changed", () => {
  const step = (number: number, atMs: number, isChange = false) => ({
    number,
    atMs,
    to: "x:0",
    type: "tick",
    ...(isChange && { changes: [{ path: ["n"], after: number }] }),
  });
  const ticks = ticksOf(
    [step(1, 100), step(2, 100.5, true), step(3, 500), step(4, 2_000)],
    window,
  );
  assert.deepEqual(ticks, [
    { atMs: 100.5, isTall: true },
    { atMs: 500, isTall: false },
  ]);
});

Deno.test("the current states last until their timers fire, or to the end of the time bar", () => {
  const chart = chartOf(createMachine({
    id: "lights",
    type: "parallel",
    states: {
      cars: {
        initial: "red",
        states: { red: { after: { 1500: "green" } }, green: {} },
      },
      people: {
        initial: "walk",
        states: { walk: { on: { stop: "wait" } }, wait: {} },
      },
    },
  }))!;
  const value = { cars: "red", people: "walk" };
  const timers = [{ name: "1500", atMs: 950 }];
  assert.deepEqual(
    nextBars({ chart, value, timers }, 900, 1_000)
      .map(({ name, toMs, isDue }) => [name, toMs, isDue]),
    [["red", 950, true], ["walk", 1_000, false]],
  );
});

Deno.test("labels of the scale have round times and enough space", () => {
  assert.deepEqual(scaleOf(window, 110), [0, 200, 400, 600, 800, 1_000]);
  const minute = { fromMs: 12_345, toMs: 72_345, width: 900 };
  assert.deepEqual(scaleOf(minute, 110), [
    20_000,
    30_000,
    40_000,
    50_000,
    60_000,
    70_000,
  ]);
});
