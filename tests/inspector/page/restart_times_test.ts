import assert from "node:assert/strict";
import { eventRows } from "../../../src/inspector/page/actor/event_rows.ts";
import {
  HistoryReader,
  phasesOf,
} from "../../../src/inspector/page/timeline/actor_history.ts";
import type {
  CrashReport,
  Frame,
  LifecycleEntry,
  Step,
} from "../../../src/inspector/watch/frame.ts";
import { rowOf } from "./rows.ts";

const startMs = 1_800_000_000_000, path = "socket";
const rowOfRun = (run: number) =>
  rowOf(`x:${run}`, "root", { name: path, value: "new" });

/** A `crash` happens in a step, and a `fault` outside one. Each set bit of `gaps` lets a millisecond pass. */
function framesOf(story: string[], gaps: number, areStepsLate: boolean) {
  const steps: Step[] = [], crashes: CrashReport[] = [];
  const lifecycle: LifecycleEntry[] = [];
  let atMs = startMs + 10, run = 0;
  for (const [sequence, type] of story.entries()) {
    const entry = { sequence, atMs, path };
    const step = { number: sequence, atMs, type, to: `x:${run}` };
    if (type === "restart") {
      lifecycle.push({ ...entry, type: "restarted" });
      run++;
    } else if (type === "crash" || type === "fault") {
      crashes.push({ ...entry, context: {}, causes: [], stack: [] });
      if (type === "crash") steps.push({ ...step, crash: sequence });
    } else steps.push({ ...step, value: type });
    atMs += gaps >> sequence & 1;
  }
  const rows = [rowOfRun(run)];
  const news = { atMs: startMs + 100, rows, lifecycle, crashes };
  return [
    { atMs: startMs, all: [rowOf("root"), rowOfRun(0)] },
    ...areStepsLate
      ? [news, { atMs: startMs + 200, steps }]
      : [{ ...news, steps }],
  ] satisfies Frame[];
}

for (
  const text of [
    "send crash restart bound receive",
    "send close restart bound",
    "restart bound receive",
    "fault restart bound",
    "send crash restart",
    "restart bound fault",
    "crash restart fault restart bound",
    "crash restart bound crash restart bound",
    "restart bound close restart bound",
  ]
) {
  const story = text.split(" ");
  Deno.test(`"${text}" keeps its order, whichever of them share a millisecond`, () => {
    for (let gaps = 0; gaps < 2 ** (story.length - 1); gaps++) {
      for (const areStepsLate of [false, true]) {
        const frames = framesOf(story, gaps, areStepsLate);
        const { history } = new HistoryReader(path, frames);
        const rows = eventRows(history, Infinity, Infinity).toReversed();
        const shown = rows.map(({ step, crash }) =>
          step?.type ?? (crash ? "fault" : "restart")
        );
        const where = `gaps ${gaps}: ${shown}`;
        assert.deepEqual(shown, story, where);
        const times = new Set(rows.map(({ atMs }) => atMs));
        assert.equal(times.size, story.length, where);
        for (const { crash, atMs } of rows) {
          if (crash) assert.equal(crash.atMs, atMs, where);
        }
        const { atMs } = history.restarts.at(-1)!;
        assert.equal(phasesOf(history, atMs, atMs)[0]!.value, "new", where);
      }
    }
  });
}
