import assert from "node:assert/strict";
import type {
  CrashReport,
  Frame,
  Step,
} from "../../../src/inspector/watch/frame.ts";
import { entriesMax } from "../../../src/inspector/page/timeline/actor_history.ts";
import { Recording } from "../../../src/inspector/page/timeline/recording.ts";
import { rowOf } from "./rows.ts";

const step = (number: number, atMs: number, to: string): Step => ({
  number,
  atMs,
  to,
  type: "tick",
});
const crash: CrashReport = {
  sequence: 7,
  atMs: 500,
  path: "actors/oven",
  context: {},
  causes: ["too hot"],
  stack: [],
};
/** The oven crashed as `x:2` before anyone watched, and is now `x:3`. */
const frames: readonly Frame[] = [
  {
    atMs: 1_000,
    all: [
      rowOf("x:0", undefined, { name: "node" }),
      rowOf("x:1", "x:0", { name: "actors" }),
      rowOf("x:3", "x:1", { name: "oven", value: "heating" }),
      rowOf("x:4", "x:1", { name: "lamp", value: "off" }),
    ],
    crashes: [crash],
  },
  {
    atMs: 1_100,
    detail: { id: "x:3", context: {}, mailbox: 0, timers: [] },
    steps: [step(1, 400, "x:2"), step(2, 400, "x:2"), step(5, 900, "x:3")],
  },
  {
    atMs: 1_200,
    rows: [rowOf("x:3", "x:1", { name: "oven", value: "baking" })],
    steps: [step(9, 1_150, "x:3")],
  },
  { atMs: 1_300, steps: [step(8, 1_140, "x:4")] },
];

function recorded(): Recording {
  const recording = new Recording();
  for (const frame of frames) recording.push(frame);
  return recording;
}

Deno.test("the history of an actor includes its steps before a restart, but none of other actors", () => {
  const { steps, crashes } = recorded().history("actors/oven");
  assert.deepEqual(steps.map(({ number }) => number), [1, 2, 5, 9]);
  assert.deepEqual(crashes, [crash]);
  assert.deepEqual(
    recorded().history("actors/lamp").steps.map(({ number }) => number),
    [8],
  );
});

Deno.test("steps within one millisecond have different times, in their order", () => {
  const [first, second] = recorded().history("actors/oven").steps;
  assert(first!.atMs < second!.atMs && second!.atMs < 401);
});

Deno.test("a history that grows with the recording equals one read from all frames", () => {
  const recording = new Recording();
  recording.push(frames[0]!);
  recording.history("actors/oven");
  for (const frame of frames.slice(1)) recording.push(frame);
  // A new selection repeats all steps.
  recording.push({ ...frames[1]!, atMs: 1_400 });
  const growing = recording.history("actors/oven");
  assert.deepEqual(growing, recorded().history("actors/oven"));
  assert.deepEqual(
    growing.rows.map(({ atMs, row }) => [atMs, row.value]),
    [[1_000, "heating"], [1_200, "baking"]],
  );
});

Deno.test("a history keeps the latest steps", () => {
  const recording = recorded();
  recording.history("actors/oven");
  const count = entriesMax + 100;
  recording.push({
    atMs: 90_000,
    steps: Array.from(
      { length: count },
      (_, at) => step(100 + at, 2_000 + at, "x:3"),
    ),
  });
  const { steps } = recording.history("actors/oven");
  assert.equal(steps.length, entriesMax);
  assert.equal(steps.at(-1)!.number, 99 + count);
});

Deno.test("a restart names the sibling or the ancestor that has caused it", () => {
  const recording = new Recording();
  const lifecycle = ([
    { type: "crashed", path: "desk/printer", causes: ["jam"] },
    { type: "restarted", path: "desk/printer", siblings: ["desk/till"] },
    { type: "started", path: "desk/till" },
    { type: "started", path: "desk/till/drawer" },
    { type: "started", path: "desk/tiller" },
    { type: "completed", path: "desk/printer" },
    { type: "restarted", path: "desk/printer", siblings: ["desk/till"] },
  ] as const).map((entry, at) => ({ ...entry, sequence: at + 1, atMs: at }));
  recording.push({ ...frames[0]!, lifecycle });
  const reasons = (path: string) =>
    recording.history(path).restarts.map(({ culprit, causes }) =>
      [culprit, causes].join()
    );
  assert.deepEqual(reasons("desk/till"), ["desk/printer,jam", "desk/printer,"]);
  assert.deepEqual(reasons("desk/till/drawer"), ["desk/printer,jam"]);
  assert.deepEqual(reasons("desk/printer"), [",", ","]);
  assert.deepEqual(reasons("desk/tiller"), []);
});
