/**
 * Sizes in a chart, in px. The layout and the drawing share them.
 *
 * @module
 */
import type { Line } from "./words.ts";

/** Fonts by use: names of states, triggers of events, those of timers, and notes. */
export type Font = "name" | "event" | "timer" | "note";

/** The width of a text in px. */
export type Measure = (text: string, font: Font) => number;

/** Height of a row in a state. */
export const rowHeight = 18;

/** Height of the first line of a state. */
export const nameHeight = 34;

/** Height of the first line on an arrow, and of the others. */
export const labelHeight = { first: 22, more: 15 } as const;

/** Between the border of a label and its text. */
export const labelPadding = 6;

/** Between the border of a state and its text. */
export const paddingX = 14;

/** A glyph with the space after it. */
export const glyphWidth = 16;

/** Between a trigger and the note behind it. */
export const noteGap = 5;

export const stateWidthMin = 72;

/** Height of a folded state, which has a dot for each state in it. */
export const foldedHeight = 56;

/** Size and distance of these dots, and how many fit into a row. */
export const dot = { size: 7, gap: 4, perRow: 12 } as const;

/** Width and height of a history state, which is a circle. */
export const historySize = 30;

/** Width and height of the ring from which arrows of a whole state start. */
export const ringSize = 12;

/** Space around the states in a state. */
export const inset = { top: 44, left: 26, bottom: 18, right: 18 } as const;

/** The smaller sizes of an overview, in which a state has only its name. */
export const overview = {
  nameHeight: 20,
  paddingX: 8,
  inset: { top: 26, left: 20, bottom: 6, right: 6 },
} as const;

/** The font of a line's trigger. */
export function triggerFont({ glyph }: Line): Font {
  return glyph === "timer" || glyph === "always" ? "timer" : "event";
}

/** The width of a line in px. */
export function lineWidth(line: Line, measure: Measure): number {
  const { glyph, trigger, note } = line;
  return (glyph ? glyphWidth : 0) +
    (trigger === undefined ? 0 : measure(trigger, triggerFont(line))) +
    (trigger !== undefined && note !== undefined ? noteGap : 0) +
    (note === undefined ? 0 : measure(note, "note"));
}
