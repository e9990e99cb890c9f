import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type AnyStateMachine,
  createMachine,
  initialTransition,
  transition,
} from "xstate";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import { nextSteps } from "../../../src/inspector/page/actor/next.ts";

/** Regions `r0`, `r1`, … whose active states have these transitions. `outer` are those of the parallel state. */
function machineOf(
  regions: readonly object[],
  outer: object = {},
): AnyStateMachine {
  const states = Object.fromEntries(regions.map((on, at) => [`r${at}`, {
    initial: "idle",
    states: { idle: { on }, done: {} },
  }]));
  return createMachine({
    initial: "all",
    states: {
      all: { type: "parallel", states, on: outer },
      off: { id: "out" },
    },
  } as never);
}

function resultOf(machine: AnyStateMachine): string {
  const [{ value }] = initialTransition(machine);
  return nextSteps(chartOf(machine)!, value).find(({ name }) => name === "go")!
    .result;
}

const move = { go: "done" }, leave = { go: "#out" };
const guarded = (target: string) => ({ guard: "isOk", target });

for (
  const [text, regions, outer] of [
    ["→ r0.done and → r1.done", [move, move], leave],
    ["(→ r0.done if isOk, else note) and → r1.done", [{
      go: [guarded("done"), { actions: "note" }],
    }, move]],
    ["→ r0.done if isOk, else → off", [{ go: guarded("done") }, {}], leave],
    ["→ off", [leave, move]],
    ["→ off if isOk, else → r1.done", [{ go: guarded("#out") }, move]],
    ["note and → off", [{ go: { actions: "note" } }, leave]],
    ["(→ off if isOk, else → r0.done) and, unless they conflict, → r1.done", [{
      go: [guarded("#out"), "done"],
    }, move]],
    ["→ done", [{ "*": "#out", "go.*": "done", "going.*": "#out" }], leave],
    ["→ done if isOk, else note if XState ≥ 5.32.2, else → off", [{
      go: guarded("done"),
      "*": { actions: "note" },
    }], leave],
    ["→ done if isOk, else → off if isOk and XState ≥ 5.32.2", [{
      go: guarded("done"),
      "*": guarded("#out"),
    }]],
  ] as const
) {
  Deno.test(`Next says "${text}"`, () => {
    assert.equal(resultOf(machineOf(regions, outer)), text);
  });
}

Deno.test("without guards, Next lists exactly the transitions that XState takes, or warns of a conflict", async () => {
  const region = fc.record({
    type: fc.constantFrom("go", "go.*", "*", "other"),
    target: fc.constantFrom("done", "idle", "#out", undefined),
    reenter: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(region, { minLength: 2, maxLength: 4 }), (regions) => {
      // Each action is named like the text of its transition.
      const machine = machineOf(
        regions.map(({ type, target, reenter }, at) => {
          const name = target === "#out" ? "off" : `r${at}.${target}`;
          return {
            [type]: {
              target,
              reenter,
              actions: target ? `→ ${name}` : `note${at}`,
            },
          };
        }),
        { go: { actions: "outer" } },
      );
      const [, actions] = transition(machine, initialTransition(machine)[0], {
        type: "go",
      });
      const taken = actions.map(({ type }) => type), text = resultOf(machine);
      if (text.includes("conflict")) {
        assert(taken.every((part) => text.includes(part)));
      } else assert.equal(text, taken.join(" and "));
    }),
    { numRuns: 300 },
  );
});
