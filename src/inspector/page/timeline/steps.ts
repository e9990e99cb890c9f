/**
 * What the selected actor did until the shown moment.
 *
 * @module
 */
import { computed, effect, type ReadonlySignal } from "@preact/signals";
import type {
  ActorRow,
  CrashReport,
  StateValue,
  Step,
} from "../../watch/frame.ts";
import { isClusterAlone } from "../cluster/selection.ts";
import { past, selectedPath, selectedRow, stored } from "../model.ts";
import { absentRow } from "../world.ts";
import { type ActorHistory, phasesOf } from "./actor_history.ts";
import { news, playhead, recording, stopAt } from "./playhead.ts";
import { type BarTime, shortTime } from "./short_time.ts";
import { nowSlow } from "../shell/ticks.ts";

/** The recorded history of the selected actor, including what happened after the shown moment. */
export const history: ReadonlySignal<ActorHistory | undefined> = computed(
  () => {
    if (isClusterAlone.value) return undefined;
    if (stored.value) return stored.value.history;
    news.value;
    const path = selectedPath.value;
    return path === undefined ? undefined : recording.value.history(path);
  },
);

/** The events of the selected actor until the shown moment, oldest first. Those before its restarts are included. */
export const stepsShown: ReadonlySignal<readonly Step[]> = computed(() => {
  const steps = history.value?.steps ?? [];
  const atMs = past.value?.atMs;
  if (atMs === undefined) return steps;
  return steps.slice(0, steps.findLastIndex((one) => one.atMs <= atMs) + 1);
});

/** The crash at the shown moment, if there is one. The page then shows the actor as it was just before. */
export const crashShown: ReadonlySignal<CrashReport | undefined> = computed(
  () => {
    const atMs = past.value?.atMs;
    if (atMs === undefined) return stored.value?.crash;
    return history.value?.crashes.find((crash) => crash.atMs === atMs);
  },
);

/** The selected actor. One that crashed before its first frame has no row, so its report stands in. */
export const rowShown: ReadonlySignal<ActorRow | undefined> = computed(() => {
  const crash = crashShown.value;
  if (selectedRow.value || !crash) return selectedRow.value;
  const { path, chart, value } = crash;
  return absentRow(path, chart, {
    name: path.split("/").at(-1)!,
    kind: chart === undefined ? "other" : "machine",
    ...value !== undefined && { value },
    status: "error",
  });
});

/** Shows the moment before a crash of the selected actor. Its time may have changed since it was drawn. */
export function goToCrash({ stack }: CrashReport): void {
  // Sequence numbers repeat after a node restarts, but all copies of a report share their stack.
  const crash = history.peek()?.crashes.find((one) => one.stack === stack);
  if (crash) stopAt(crash.atMs);
}

// A crash moves to the time of its step, which can arrive later. The page moves with it.
let lastCrash: CrashReport | undefined;
effect(() => {
  const before = lastCrash;
  lastCrash = crashShown.value;
  if (before && !lastCrash && before.atMs === playhead.peek()) {
    goToCrash(before);
  }
});

/** The active states of the selected actor at the shown moment. Its row has them only as of the last frame. */
export const valueShown: ReadonlySignal<StateValue | undefined> = computed(
  () => {
    const atMs = past.value?.atMs;
    if (atMs === undefined) return selectedRow.value?.value;
    if (crashShown.value) return crashShown.value.value;
    return history.value && phasesOf(history.value, atMs, atMs)[0]?.value;
  },
);

/** Times to which one can go event by event: of events, crashes and restarts of the selected actor, oldest first. */
export const eventTimes: ReadonlySignal<readonly number[]> = computed(() => {
  const { steps = [], crashes = [], restarts = [] } = history.value ?? {};
  const times = [...steps, ...crashes, ...restarts].map(({ atMs }) => atMs);
  return [...new Set(times)].toSorted((a, b) => a - b);
});

const evenTime: BarTime = {
  placeOf: (ms) => ms,
  timeAt: (place) => place,
  pauses: [],
};

/** The time bar of the selected actor. Running actors have an even one. */
export const barTime: ReadonlySignal<BarTime> = computed(() =>
  stored.value ? shortTime([...eventTimes.value, nowSlow.value]) : evenTime
);
