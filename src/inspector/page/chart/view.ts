/**
 * Which part of a drawing is visible, and how large.
 *
 * @module
 */
import { distance } from "./course.ts";
import type { Box, Point } from "./drawing.ts";

/** The point (0, 0) of the drawing is at (x, y) of the pane, and 1 px of it is `scale` px there. */
export interface View extends Point {
  readonly scale: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

/** Limits of the scale: for people who zoom, and for a whole drawing, which needn't fill the pane. */
const scaleMin = 0.05, scaleMax = 4, fitScaleMax = 1.2;

/** Smallest scales at which a drawing, one of its parts and the active states are shown without being asked. */
const readable = { all: 0.7, part: 0.75, active: 0.85 } as const;

/** Space around what is shown, in px. */
const margin = { x: 24, y: 16 } as const;

/** The part of the pane that an active state may move in before the view follows. */
const calmShare = 0.7;

/** How much of a drawing always stays in view, in px. */
const inView = 60;

/** Shows all of a drawing. */
export function fitted(drawing: Size, pane: Size): View {
  return framed({ x: 0, y: 0, ...drawing }, pane, scaleMin, fitScaleMax);
}

/** Whether the texts of a drawing can be read while the pane shows all of it. */
export function isReadable(drawing: Size, pane: Size): boolean {
  return fitted(drawing, pane).scale >= readable.all;
}

/** Shows an area in the middle, as large as possible within these limits. */
export function framed(
  { x, y, width, height }: Box,
  pane: Size,
  min: number,
  max: number,
): View {
  const room = roomIn(pane);
  const scale = clamp(
    Math.min(room.width / width, room.height / height),
    min,
    max,
  );
  return {
    scale,
    x: room.x + room.width / 2 - (x + width / 2) * scale,
    y: room.y + room.height / 2 - (y + height / 2) * scale,
  };
}

/**
 * Shows the active states: with all of the drawing if that is readable, else with the smallest part around them that is,
 * else alone. `parts` are the states around all of them, innermost first.
 */
export function following(
  drawing: Size,
  pane: Size,
  active: readonly Box[],
  parts: readonly Box[],
): View {
  const room = roomIn(pane);
  const scaleOf = ({ width, height }: Size) =>
    Math.min(room.width / width, room.height / height);
  if (isReadable(drawing, pane) || active.length === 0) {
    return fitted(drawing, pane);
  }
  // A drawing that is only too high is shown in its full width.
  const wide = Math.min(1, room.width / drawing.width);
  const part = parts.find((part) => scaleOf(part) >= readable.part);
  const view = part
    ? framed(part, pane, scaleMin, wide >= readable.part ? wide : 1)
    : framed(areaOf(active), pane, scaleMin, Math.max(readable.active, wide));
  return filled(view, drawing, pane);
}

/** Whether the view can stay as it is when these states become active. */
export function isCalm(
  { x, y, scale }: View,
  active: readonly Box[],
  pane: Size,
): boolean {
  const edge = (1 - calmShare) / 2;
  const isIn = (start: number, length: number, room: number) =>
    start >= room * edge && start + length <= room * (1 - edge);
  return scale >= readable.part &&
    active.every((box) =>
      isIn(x + box.x * scale, box.width * scale, pane.width) &&
      isIn(y + box.y * scale, box.height * scale, pane.height)
    );
}

/** The part of a drawing that is visible. */
export function visibleIn(view: View, drawing: Size, pane: Size): Box {
  const x = Math.max(0, -view.x / view.scale);
  const y = Math.max(0, -view.y / view.scale);
  const right = Math.min(drawing.width, (pane.width - view.x) / view.scale);
  const bottom = Math.min(drawing.height, (pane.height - view.y) / view.scale);
  return { x, y, width: right - x, height: bottom - y };
}

/** The smallest box around these. */
export function areaOf(boxes: readonly Box[]): Box {
  const x = Math.min(...boxes.map((box) => box.x));
  const y = Math.min(...boxes.map((box) => box.y));
  return {
    x,
    y,
    width: Math.max(...boxes.map((box) => box.x + box.width)) - x,
    height: Math.max(...boxes.map((box) => box.y + box.height)) - y,
  };
}

/** Moves the view by some px of the pane. */
export function moved({ x, y, scale }: View, by: Point): View {
  return { x: x + by.x, y: y + by.y, scale };
}

/** Zooms by a factor. What is at the point `at` of the pane stays there. */
export function zoomed({ x, y, scale }: View, factor: number, at: Point): View {
  const to = clamp(scale * factor, scaleMin, scaleMax);
  return {
    scale: to,
    x: at.x - (at.x - x) * to / scale,
    y: at.y - (at.y - y) * to / scale,
  };
}

/** Follows two fingers from `before` to `after`. */
export function pinched(
  view: View,
  before: readonly [Point, Point],
  after: readonly [Point, Point],
): View {
  const from = middle(before);
  const to = middle(after);
  const factor = distance(...after) / Math.max(distance(...before), 1);
  return moved(zoomed(view, factor, from), {
    x: to.x - from.x,
    y: to.y - from.y,
  });
}

/** Moves the view as little as possible to show a box; the start of one that is larger than the pane. */
export function revealing(view: View, box: Box, pane: Size): View {
  const { x, y, scale } = view;
  const room = roomIn(pane);
  const shift = (start: number, length: number, from: number, to: number) => {
    if (start >= from && start + length <= to) return 0;
    const isStart = start < from || length > to - from;
    return isStart ? from - start : to - start - length;
  };
  const { width, height } = box;
  const right = room.x + room.width;
  const bottom = room.y + room.height;
  return {
    scale,
    x: x + shift(x + box.x * scale, width * scale, room.x, right),
    y: y + shift(y + box.y * scale, height * scale, room.y, bottom),
  };
}

/** Moves the view back if too little of the drawing is left in it. */
export function keptInView(view: View, drawing: Size, pane: Size): View {
  const { x, y, scale } = view;
  return {
    scale,
    x: clamp(x, inView - drawing.width * scale, pane.width - inView),
    y: clamp(y, inView - drawing.height * scale, pane.height - inView),
  };
}

/** Moves the view so that there is no more empty space beside the drawing than necessary. */
function filled({ x, y, scale }: View, drawing: Size, pane: Size): View {
  const room = roomIn(pane);
  const along = (
    at: number,
    length: number,
    start: number,
    space: number,
  ) => {
    const rest = space - length * scale;
    return rest > 0 ? start + rest / 2 : clamp(at, start + rest, start);
  };
  return {
    scale,
    x: along(x, drawing.width, room.x, room.width),
    y: along(y, drawing.height, room.y, room.height),
  };
}

function roomIn({ width, height }: Size): Box {
  return {
    ...margin,
    width: Math.max(1, width - 2 * margin.x),
    height: Math.max(1, height - 2 * margin.y),
  };
}

function middle([a, b]: readonly [Point, Point]): Point {
  return { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 };
}

function clamp(value: number, min: number, max: number): number {
  return Math.max(Math.min(min, max), Math.min(max, value));
}
