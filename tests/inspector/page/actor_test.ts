import assert from "node:assert/strict";
import { assign, setup } from "xstate";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import {
  movesOf,
  valuesOf,
} from "../../../src/inspector/page/actor/changes.ts";
import { contextAt } from "../../../src/inspector/page/actor/context_at.ts";
import { eventRows } from "../../../src/inspector/page/actor/event_rows.ts";
import { nextSteps } from "../../../src/inspector/page/actor/next.ts";
import type { Step } from "../../../src/inspector/watch/frame.ts";
import { rowOf } from "./rows.ts";

const order = setup({
  delays: { patience: 60_000 },
  guards: { isEnough: () => true },
  actions: { count: assign({}) },
}).createMachine({
  id: "order",
  initial: "open",
  on: { cancel: ".cancelled", look: { actions: "count" } },
  states: {
    open: {
      on: { pay: [{ guard: "isEnough", target: "paid" }, "underpaid"] },
      after: { patience: "cancelled", 5_000: { actions: "count" } },
    },
    underpaid: { on: { cancel: "open" } },
    paid: {},
    cancelled: { type: "final" },
  },
});

Deno.test("the next steps are the events that the active states accept, and the timers", () => {
  const chart = chartOf(order)!;
  const timers = [
    { name: "5000", atMs: 6_000 },
    { name: "patience", atMs: 61_000 },
    { name: "remind", atMs: 9_000 },
  ];
  const texts = (value: string) =>
    nextSteps(chart, value, value === "open" ? timers : [])
      .map(({ type, name, result, delayMs }) =>
        [type, name, result, delayMs].filter((part) => part).join(" | ")
      );
  assert.deepEqual(texts("open"), [
    "event | pay | → paid if isEnough, else → underpaid",
    "event | cancel | → cancelled",
    "event | look | count",
    "timer | after 5 s | count | 5000",
    "timer | remind",
    "timer | after 1 min | → cancelled | 60000",
  ]);
  assert.deepEqual(texts("underpaid"), [
    "event | cancel | → open",
    "event | look | count",
  ], "the inner state decides");
});

Deno.test("a step moves between the innermost states, in each region", () => {
  const moves = (...values: Parameters<typeof movesOf>) =>
    movesOf(...values).map(({ from, to }) => `${from} → ${to}`);
  assert.deepEqual(moves("off", "on"), ["off → on"]);
  assert.deepEqual(
    moves({ cars: "red", people: "wait" }, { cars: "red", people: "walk" }),
    ["wait → walk"],
  );
  assert.deepEqual(
    moves({ cars: "green", people: "wait" }, { cars: "red", people: "walk" }),
    ["green → red", "wait → walk"],
  );
  assert.deepEqual(moves("off", { on: { band: "fm", alarm: "unset" } }), [
    "off → fm, unset",
  ]);
  assert.deepEqual(moves({ a: { door: "idle" } }, { b: { door: "idle" } }), [
    "a.door.idle → b.door.idle",
  ]);
  assert.deepEqual(
    moves({ left: "off", right: "off" }, { left: "on", right: "off" }),
    ["left.off → on"],
  );
  assert.deepEqual(moves("on", "on"), []);
  assert.deepEqual(moves(undefined, "on"), []);
});

const counted = (number: number, before: number, after: number): Step => ({
  number,
  atMs: number,
  to: "x:1",
  type: "add",
  value: "on",
  changes: [{ path: ["sum"], before, after }],
});

Deno.test("the history of a number begins after the last restart", () => {
  const steps = [counted(1, 5, 6), counted(2, 0, 1), counted(3, 1, 4)];
  assert.deepEqual(valuesOf(steps, "sum"), [0, 1, 4]);
  assert.deepEqual(valuesOf(steps, "other"), []);
});

Deno.test("a context between two recorded ones follows from the changes", () => {
  const steps = [counted(1, 0, 1), counted(2, 1, 4), counted(3, 4, 5)].map(
    (step, at) => ({
      ...step,
      changes: [...step.changes!, { path: ["seen", `at${at}`], after: true }],
    }),
  );
  const first = { sum: 1, seen: { at0: true } };
  const last = { sum: 5, seen: { at0: true, at1: true, at2: true } };
  const middle = { sum: 4, seen: { at0: true, at1: true } };
  assert.deepEqual(contextAt({ atMs: 1, context: first }, steps, 2), middle);
  assert.deepEqual(contextAt({ atMs: 9, context: last }, steps, 2), middle);
  assert.deepEqual(contextAt({ atMs: 9, context: last }, steps, 9), last);
});

Deno.test("the rows of events have crashes with their causes, and restarts between them", () => {
  const crashed = { ...counted(2, 1, 2), crash: 7 };
  const crash = (sequence: number, atMs: number) => ({
    ...{ sequence, atMs, path: "a", context: {}, causes: ["jammed"] },
    stack: [],
  });
  const history = {
    rows: [{ atMs: 0.8, row: rowOf("x:1", undefined, { value: "off" }) }],
    steps: [
      counted(1, 0, 1),
      crashed,
      { ...counted(3, 0, 1), to: "x:2" },
      { ...counted(4, 1, 2), to: "x:2" },
    ],
    crashes: [crash(5, 0.5), crash(7, 2)],
    restarts: [
      { sequence: 8, atMs: 2.5, path: "a", type: "restarted" as const },
    ],
  };
  const texts = (untilMs: number, max: number) =>
    eventRows(history, untilMs, max).map((row) =>
      [
        row.step?.number ?? (row.crash ? "crash" : "restart"),
        ...row.crash?.causes ?? [],
        ...row.before === undefined ? [] : ["after", row.before],
        ...row.isLater ? ["later"] : [],
      ].join(" ")
    );
  assert.deepEqual(texts(Infinity, 10), [
    "4 after on",
    "3",
    "restart",
    "2 jammed after on",
    "1 after off",
    "crash jammed",
  ]);
  assert.deepEqual(texts(2, 1), [
    "4 after on later",
    "3 later",
    "restart later",
    "2 jammed after on",
  ]);
});
