/**
 * What the rest of the page knows about the drawing of a subtree.
 *
 * @module
 */
import {
  computed,
  type ReadonlySignal,
  type Signal,
  signal,
} from "@preact/signals";
import { hasSubtree, selectedPath } from "../model.ts";
import { part } from "../shell/places.ts";

/** Whether the viewer has asked for the chart of the selected supervisor or pool, instead of its subtree. */
export const prefersChart: Signal<boolean> = signal(false);

export const showsSubtree: ReadonlySignal<boolean> = computed(() =>
  hasSubtree.value && !prefersChart.value && part.value !== "cluster"
);

/** The key of the count whose actors are listed beside the drawing. */
export const listedKey: Signal<string | undefined> = signal(undefined);

// Each supervisor opens on its subtree.
selectedPath.subscribe(() => {
  prefersChart.value = false;
  listedKey.value = undefined;
});
