import assert from "node:assert/strict";
import { postpone } from "rookery";
import { createActor, createMachine } from "xstate";
import { busyAdvice } from "../../../src/inspector/chart/busy_advice.ts";
import { type ChartNode, chartOf } from "../../../src/inspector/chart/chart.ts";
import { mermaidOf } from "../../../src/inspector/chart/mermaid.ts";
import { previewOf } from "../../../src/inspector/watch/preview.ts";
import { readDiagram } from "./mermaid_grammar.ts";

function chartWith(states: object): ChartNode {
  const config = { id: "bank", initial: "saving", states };
  return chartOf(createMachine(config as never))!;
}

Deno.test("a chart draws postpone as an action, and only the program's own guard", () => {
  const { lines, arrows } = readDiagram(mermaidOf(chartWith({
    saving: {
      on: {
        deposit: postpone,
        take: { ...postpone, guard: "isLarge" },
        audit: { ...postpone, target: "idle" },
      },
    },
    idle: {},
  })));
  assert.deepEqual(lines.get("bank_saving"), [
    "deposit / postpone",
    "take [isLarge] / postpone",
  ]);
  assert.equal(arrows.at(-1)!.label, "audit / postpone");
});

Deno.test("the advice follows several busy states, always and initial states", () => {
  const chart = chartWith({
    saving: { invoke: { src: "save", onDone: "mailing" } },
    mailing: { invoke: { src: "mail", onDone: "choosing" } },
    choosing: { always: "open" },
    open: { initial: "idle", states: { idle: { on: { "cash.in": {} } } } },
  });
  assert.match(
    busyAdvice(chart, "saving", "cash.in")!,
    /^"saving" was busy, and "idle" would have taken "cash.in".* on: { "cash.in": postpone }$/,
  );
  assert.equal(busyAdvice(chart, "saving", "typo"), undefined);
});

Deno.test("a state that forbids an event, or runs nothing, gets no advice", () => {
  const chart = chartWith({
    saving: { invoke: { src: "save", onDone: "idle" }, on: { pay: {} } },
    resting: { on: { wake: "idle" } },
    idle: { on: { pay: "saving" } },
  });
  assert.equal(busyAdvice(chart, "saving", "pay"), undefined);
  assert.equal(busyAdvice(chart, "resting", "pay"), undefined);
});

Deno.test("a preview doesn't call a postponed event ignored", () => {
  const machine = createMachine({ on: { buy: postpone } });
  const state = createActor(machine).getSnapshot();
  assert.partialDeepStrictEqual(
    previewOf(machine, state, { type: "buy" }, undefined),
    { isPostponed: true, value: {} },
  );
});
