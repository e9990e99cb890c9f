/**
 * A chart with a place for everything, in px from its top left corner.
 *
 * @module
 */
import type { ChartNode, ChartTransition } from "../../chart/chart.ts";
import type { Line } from "./words.ts";

export interface Drawing {
  readonly width: number;
  readonly height: number;
  /** States before those in them. */
  readonly states: readonly DrawnState[];
  /** Rings from which arrows start that leave any state in a state. */
  readonly rings: readonly Box[];
  readonly arrows: readonly DrawnArrow[];
  /** Whether the drawing has only the names of states and the arrows between them. */
  readonly isOverview?: boolean;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

export interface DrawnState extends Box {
  readonly node: ChartNode;
  /** The state around it; missing for the machine itself. */
  readonly parent?: ChartNode;
  readonly rows: readonly Line[];
  /** Whether the states in it are drawn: `open`, replaced by dots: `folded`, or there are none. */
  readonly inside: "open" | "folded" | "none";
  /** Where the dot of an initial state is. */
  readonly start?: "left" | "above";
}

export interface DrawnArrow {
  /** Unique in the drawing. */
  readonly id: string;
  /** Several in an overview, or if a state is folded; none from a history state to its default. */
  readonly transitions: readonly ChartTransition[];
  /** Ids of the states that it connects. */
  readonly from: string;
  readonly to: string;
  readonly points: readonly Point[];
  readonly label?: Label;
}

export interface Label extends Box {
  readonly lines: readonly SizedLine[];
}

export interface SizedLine extends Line {
  /** In px. */
  readonly width: number;
}
