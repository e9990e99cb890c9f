/**
 * A laid-out statechart as plain data: what to draw, and where. The build makes those of the tour's own machines.
 *
 * @module
 */
import type { ChartNode } from "../../../src/inspector/chart/chart.ts";
import {
  headPath,
  linePath,
} from "../../../src/inspector/page/chart/course.ts";
import type {
  Drawing,
  DrawnArrow,
  DrawnState,
} from "../../../src/inspector/page/chart/drawing.ts";
import type { GlyphName } from "../../../src/inspector/page/chart/glyphs.ts";
import {
  glyphWidth,
  labelHeight,
  labelPadding,
  noteGap,
  paddingX,
  rowHeight,
  triggerFont,
} from "../../../src/inspector/page/chart/measures.ts";
import type { Line } from "../../../src/inspector/page/chart/words.ts";

export interface Picture {
  readonly width: number;
  readonly height: number;
  /** Parents first. */
  readonly states: readonly PictureState[];
  readonly arrows: readonly PictureArrow[];
}

export interface Frame {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export interface PictureState extends Frame {
  /** Path in the machine, such as `making.brewing`; empty for the machine itself. */
  readonly path: string;
  readonly name: string;
  readonly about: string;
  readonly kind: "leaf" | "final" | "open" | "region";
  readonly isInitial: boolean;
  readonly rows: readonly PictureText[];
  /** Types of the events that it handles. */
  readonly events: readonly string[];
}

export interface PictureArrow {
  readonly from: string;
  readonly to: string;
  readonly line: string;
  readonly head: string;
  readonly label?: Frame & { readonly texts: readonly PictureText[] };
  /** Time until the arrow is taken by itself, in ms. */
  readonly delayMs?: number;
}

/** A line of text, whose baseline starts at `x` and `y`. */
export interface PictureText {
  readonly x: number;
  readonly y: number;
  readonly glyph?: GlyphName;
  readonly text: string;
  readonly font: "event" | "timer" | "note";
  readonly note?: string;
}

export function pictureOf(drawing: Drawing): Picture {
  const root = drawing.states[0]!.node.id;
  const pathOf = (id: string) => id.slice(root.length + 1);
  return {
    width: Math.ceil(drawing.width),
    height: Math.ceil(drawing.height),
    states: drawing.states.map((state) => stateOf(state, pathOf)),
    arrows: drawing.arrows.map((arrow) => arrowOf(arrow, pathOf)),
  };
}

function stateOf(
  { node, parent, rows, inside, start, ...place }: DrawnState,
  pathOf: (id: string) => string,
): PictureState {
  const top = inside === "none" ? 28 : parent ? 34 : 8;
  return {
    ...frameOf(place),
    path: pathOf(node.id),
    name: node.key,
    about: node.description ?? node.key,
    kind: inside === "open"
      ? parent?.type === "parallel" ? "region" : "open"
      : node.type === "final"
      ? "final"
      : "leaf",
    isInitial: start !== undefined,
    events: node.transitions.flatMap(({ trigger }) =>
      trigger.type === "event" ? [trigger.event] : []
    ),
    rows: rows.map((row, at) =>
      textOf(row, place.x + paddingX, place.y + top + at * rowHeight + 13)
    ),
  };
}

function arrowOf(
  { from, to, points, label, transitions }: DrawnArrow,
  pathOf: (id: string) => string,
): PictureArrow {
  const delayMs = transitions.map(({ trigger }) => delayOf(trigger))
    .find((delay) => delay !== undefined);
  return {
    from: pathOf(from),
    to: pathOf(to),
    line: linePath(points),
    head: headPath(points),
    ...label && {
      label: {
        ...frameOf(label),
        texts: label.lines.map((line, at) =>
          textOf(
            line,
            label.x + labelPadding +
              (label.width - 2 * labelPadding - line.width) / 2,
            label.y +
              (at === 0 ? 15 : labelHeight.first + at * labelHeight.more - 6),
          )
        ),
      },
    },
    ...delayMs !== undefined && { delayMs },
  };
}

function delayOf(
  trigger: ChartNode["transitions"][number]["trigger"],
): number | undefined {
  if (trigger.type !== "after") return undefined;
  const { delay, delayMs = delay } = trigger;
  return typeof delayMs === "number" ? delayMs : undefined;
}

function textOf(line: Line, x: number, y: number): PictureText {
  const { glyph, trigger, note } = line;
  return {
    x: round(glyph ? x + glyphWidth : x),
    y: round(y),
    ...glyph && { glyph },
    text: trigger ?? note ?? "",
    font: trigger === undefined ? "note" : triggerFont(line) as "event",
    ...trigger !== undefined && note !== undefined && { note },
  };
}

/** Between a text and the note behind it. */
export { glyphWidth, noteGap };

function frameOf({ x, y, width, height }: Frame): Frame {
  return {
    x: round(x),
    y: round(y),
    width: round(width),
    height: round(height),
  };
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
