/**
 * The time for the ages of members and peers.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import { past } from "../model.ts";
import { nowSlow } from "../shell/ticks.ts";

/** Nodes send facts once a second. Older ones are marked, in ms. */
const staleMs = 2_000;

/** The current time. In the past, the time at which the node sent the facts. */
export const factsNow: ReadonlySignal<number> = computed(() =>
  past.value ? past.value.factsAtMs ?? past.value.atMs : nowSlow.value
);

/** When the node sent the facts, if that was long before or after the shown moment. */
export const staleAtMs: ReadonlySignal<number | undefined> = computed(() => {
  if (!past.value) return undefined;
  const { atMs, factsAtMs } = past.value;
  return factsAtMs !== undefined && Math.abs(atMs - factsAtMs) > staleMs
    ? factsAtMs
    : undefined;
});
