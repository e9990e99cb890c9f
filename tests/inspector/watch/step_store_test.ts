import assert from "node:assert/strict";
import type { Step } from "../../../src/inspector/watch/frame.ts";
import {
  stepsMax,
  StepStore,
} from "../../../src/inspector/watch/step_store.ts";

function storeOf(types: readonly string[]) {
  const store = new StepStore();
  types.forEach((type, number) => {
    const step = { number, atMs: 0, type, to: "x", value: "on" };
    store.add("room", [step], 0);
  });
  return (seen: number) => {
    const { text, missed } = store.after("room", seen);
    return { steps: JSON.parse(`[${text}]`) as Step[], missed };
  };
}

Deno.test("an actor that ticks keeps its rare events, and its latest ticks", () => {
  const ticks = Array(1_000).fill("tick");
  const after = storeOf(["join", ...ticks, "leave", ...ticks]);
  const { steps, missed } = after(0);
  const rare = steps.filter(({ type }) => type !== "tick");
  assert.deepEqual(rare.map(({ type }) => type), ["join", "leave"]);
  assert.deepEqual([steps.length, missed], [stepsMax, 2_002 - stepsMax]);
  assert.deepEqual(after(1_999).steps.map(({ number }) => number), [
    1_999,
    2_000,
    2_001,
  ]);
  assert.equal(after(2_002 - stepsMax / 2).missed, 0);
});

Deno.test("rare events that fill the store give way to the latest ones", () => {
  const rare = Array.from({ length: 200 }, (_, n) => `event ${n}`);
  const { steps } = storeOf([...rare, ...Array(100).fill("tick")])(0);
  assert(steps.filter(({ type }) => type === "tick").length >= stepsMax / 2);
});

Deno.test("a step that changes the state outlasts the ticks around it", () => {
  const store = new StepStore();
  for (let number = 0; number < 1_000; number++) {
    const value = `level ${Math.floor(number / 200)}`;
    const step = { number, atMs: 0, type: "tick", to: "x", value };
    store.add("room", [step], 0);
  }
  const steps: Step[] = JSON.parse(`[${store.after("room", 0).text}]`);
  const kept = steps.map(({ number }) => number).filter((n) => n % 200 === 0);
  assert.deepEqual(kept, [0, 200, 400, 600, 800]);
});
