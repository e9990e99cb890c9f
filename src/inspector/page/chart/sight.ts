/**
 * The part of a drawing that is visible: it follows the active states, shows everything, or stays where somebody moved it.
 *
 * @module
 */
import { type Signal, useSignal } from "@preact/signals";
import { mode } from "./chart_state.ts";
import type { Box, Drawing } from "./drawing.ts";
import {
  areaOf,
  fitted,
  following,
  framed,
  isCalm,
  isReadable,
  keptInView,
  revealing,
  type Size,
  type View,
  zoomed,
} from "./view.ts";

export interface Sight {
  readonly view: Signal<View>;
  /** Size of the pane. */
  readonly pane: Signal<Size>;
  /** Whether changes are animated. Not while somebody drags or zooms. */
  readonly isSmooth: Signal<boolean>;
  /** Set while an overview replaces the detailed drawing: the size of the pane for which it is laid out. */
  readonly overviewIn: Signal<Size | undefined>;
}

/** What `follow` needs to know: the active states, innermost ones only, and those around all of them. */
export interface Active {
  readonly leaves: readonly Box[];
  readonly parts: readonly Box[];
}

/** How much one press of `+` zooms. */
export const zoomStep = 1.25;

export function useSight(): Sight {
  return {
    view: useSignal<View>({ x: 0, y: 0, scale: 1 }),
    pane: useSignal<Size>({ width: 0, height: 0 }),
    isSmooth: useSignal(false),
    overviewIn: useSignal<Size | undefined>(undefined),
  };
}

/** Adapts the view to a new drawing, pane size or state. With `isForced`, it moves even if the active states are visible. */
export function update(
  { view, pane, isSmooth }: Sight,
  drawing: Drawing,
  { leaves, parts }: Active,
  isForced: boolean,
): void {
  if (pane.value.width === 0 || mode.value === "free") return;
  if (mode.value === "fit") {
    view.value = fitted(drawing, pane.value);
    return;
  }
  if (!isForced && isCalm(view.value, leaves, pane.value)) return;
  isSmooth.value = !isForced;
  view.value = following(drawing, pane.value, leaves, parts);
}

/** Shows everything, as an overview if the details would be too small to read. A second call shows the details anyway. */
export function fit(sight: Sight, drawing: Drawing): void {
  const pane = sight.pane.value;
  // A phone hides the pane while it shows another part of the page.
  if (pane.width === 0) return;
  // An overview that was moved or zoomed first comes back into view.
  const wantsOverview = drawing.isOverview
    ? mode.value !== "fit"
    : !isReadable(drawing, pane);
  sight.overviewIn.value = wantsOverview ? pane : undefined;
  mode.value = "fit";
  sight.isSmooth.value = true;
  sight.view.value = fitted(drawing, pane);
}

/** Moves or zooms by hand. */
export function change(sight: Sight, drawing: Size, to: View): void {
  mode.value = "free";
  sight.isSmooth.value = false;
  sight.view.value = keptInView(to, drawing, sight.pane.value);
}

/** Zooms around the middle of the pane. */
export function zoom(sight: Sight, drawing: Size, factor: number): void {
  const { width, height } = sight.pane.value;
  const at = { x: width / 2, y: height / 2 };
  change(sight, drawing, zoomed(sight.view.value, factor, at));
}

/** Shows only these boxes. */
export function frame(sight: Sight, boxes: readonly Box[]): void {
  mode.value = "free";
  sight.isSmooth.value = true;
  sight.view.value = framed(areaOf(boxes), sight.pane.value, 0.6, 1.3);
}

/** Moves the view as little as possible to show a box. */
export function reveal(sight: Sight, box: Box): void {
  const to = revealing(sight.view.value, box, sight.pane.value);
  if (to.x === sight.view.value.x && to.y === sight.view.value.y) return;
  mode.value = "free";
  sight.isSmooth.value = true;
  sight.view.value = to;
}
