/**
 * Opens the crash that the page's address names, once its report has arrived.
 *
 * @module
 */
import {
  batch,
  computed,
  effect,
  type ReadonlySignal,
  signal,
} from "@preact/signals";
import { durableId, link, selectedPath } from "../model.ts";
import { goLive, playhead } from "../timeline/playhead.ts";
import { crashShown, goToCrash, history } from "../timeline/steps.ts";
import { announce } from "./announcements.ts";

/** How long a connected page waits for a report, in ms. Those of a key come from all its hosts. */
const waitMs = 10_000;

const awaited = signal<number | undefined>(undefined);

/** The time of the crash that was open last. */
let crashAtMs: number | undefined;

/** A key that has ended shows its last crash without going to the past, and needs no number for that. */
const open = computed(() =>
  playhead.value === undefined ? undefined : crashShown.value
);

export const crashInAddress: ReadonlySignal<number | undefined> = computed(() =>
  open.value?.sequence ?? awaited.value
);

/** Call it after selecting the actor of an address. Without a crash, the page returns from one to the present. */
export function followCrash(sequence: number | undefined): void {
  if (sequence !== undefined && sequence === open.peek()?.sequence) return;
  if (crashAtMs !== undefined && playhead.peek() === crashAtMs) goLive();
  awaited.value = sequence;
}

open.subscribe((crash) => crashAtMs = crash?.atMs ?? crashAtMs);

computed(() => `${selectedPath.value} ${durableId.value}`)
  .subscribe(() => awaited.value = undefined);

effect(() => {
  const sequence = awaited.value;
  if (sequence === undefined) return;
  const crash = history.value?.crashes.findLast((it) =>
    it.sequence === sequence
  );
  if (!crash) return;
  batch(() => {
    awaited.value = undefined;
    goToCrash(crash);
  });
});

effect(() => {
  if (awaited.value === undefined || link.value !== "live") return;
  const timer = setTimeout(() => {
    announce("The node no longer has this crash.", { isBad: true });
    awaited.value = undefined;
  }, waitMs);
  return () => clearTimeout(timer);
});
