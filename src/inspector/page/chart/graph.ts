/**
 * Converts a chart to a graph for ELK. Ids in the graph are numbers, because the name of a state can contain anything.
 *
 * @module
 */
import type { ChartNode, ChartTransition } from "../../chart/chart.ts";
import { StateTree } from "../../chart/state_tree.ts";
import { type Arrow, arrowsOf } from "./arrows.ts";
import type { SizedLine } from "./drawing.ts";
import type { ElkEdge, ElkLabel, ElkNode } from "./elk_graph.ts";
import * as measures from "./measures.ts";
import type { Size } from "./view.ts";
import { type Line, rowsOf } from "./words.ts";

/** How to lay out a chart. */
export interface Way {
  /** Where most arrows point. */
  readonly direction: "DOWN" | "RIGHT";
  /** Ids of the states whose inside isn't drawn. */
  readonly folded: ReadonlySet<string>;
  /** Space to leave free at the bottom of each state that shows no states in it. */
  readonly footer?: Size;
  /** Asks for an overview, which has only names and arrows, in the shape that best fits a pane of this size. */
  readonly overviewIn?: Size;
}

export interface Graph {
  readonly root: ElkNode;
  readonly edges: readonly ElkEdge[];
  /** What the ids in the graph stand for. */
  readonly states: ReadonlyMap<string, GraphState>;
  readonly arrows: ReadonlyMap<string, GraphArrow>;
  readonly isOverview: boolean;
}

export interface GraphState {
  readonly node: ChartNode;
  readonly parent?: ChartNode;
  readonly rows: readonly Line[];
  readonly isFolded: boolean;
  readonly isInitial: boolean;
}

export interface GraphArrow extends Arrow {
  readonly lines: readonly SizedLine[];
  /** Whether ELK got it in the opposite direction. */
  readonly isReversed: boolean;
}

/** Larger than any region, so that their order is kept. */
const regionDistance = 9_000;

export function graphOf(
  chart: ChartNode,
  measure: measures.Measure,
  { direction, folded, overviewIn, footer = { width: 0, height: 0 } }: Way,
  listed: ReadonlySet<ChartTransition>,
): Graph {
  const tree = new StateTree(chart);
  const places = new Map([...tree.nodes()].map((node, at) => [node, at]));
  const initial = new Set(
    [...tree.nodes()].map((node) => node.initial?.target),
  );
  const states = new Map<string, GraphState>();
  const arrows = new Map<string, GraphArrow>();
  const stateFor = (node: ChartNode) => {
    let shown = node;
    for (let at = tree.parentOf(node); at; at = tree.parentOf(at)) {
      if (folded.has(at.id)) shown = at;
    }
    return shown;
  };
  const isOverview = overviewIn !== undefined;
  const drawn = arrowsOf(tree, { stateFor, listed, isOverview });
  const root = boxOf(chart);
  return { root, edges: drawn.map(edgeOf), states, arrows, isOverview };

  function boxOf(node: ChartNode): ElkNode {
    const id = `state${places.get(node)}`;
    const parent = tree.parentOf(node);
    const isFolded = node.states.length > 0 && folded.has(node.id);
    const rows = isFolded || isOverview ? [] : rowsOf(node, listed);
    const isInitial = initial.has(node.id);
    states.set(id, {
      node,
      ...(parent && { parent }),
      rows,
      isFolded,
      isInitial,
    });
    const isCompact = isOverview && !isFolded;
    const width = isCompact
      ? Math.ceil(measure(node.key, "name")) + 2 * measures.overview.paddingX
      : widthOf(node, rows, isFolded, measure);
    if (node.history) {
      return { id, width: measures.historySize, height: measures.historySize };
    }
    if (isFolded || node.states.length === 0) {
      const height = isFolded
        ? measures.foldedHeight
        : isCompact
        ? measures.overview.nameHeight
        : heightOf(rows);
      return {
        id,
        width: Math.max(width, footer.width),
        height: height + footer.height,
      };
    }
    const hasRing = drawn.some((arrow) => isFromInside(arrow, node));
    // Arrows enter at the top, so the states inside move to the right of the rows.
    const isEntered = direction === "DOWN" && rows.length > 0 &&
      drawn.some(({ from, to }) =>
        ![from, to].includes(node) &&
        tree.isInside(from, node) !== tree.isInside(to, node)
      );
    return {
      id,
      children: [
        ...hasRing ? [ringOf(node)] : [],
        ...node.states.map(boxOf),
      ],
      layoutOptions: {
        "elk.padding": paddingOf(
          rows,
          !parent,
          isOverview,
          isEntered ? width : 0,
        ),
        "elk.nodeSize.constraints": "MINIMUM_SIZE",
        // ELK turns the result if the direction is RIGHT, but not this option.
        "elk.nodeSize.minimum": direction === "RIGHT"
          ? `(${width},60)`
          : `(60,${width})`,
        ...(node.type === "parallel" && {
          "elk.layered.crossingMinimization.semiInteractive": "true",
        }),
        ...(parent?.type === "parallel" && {
          "elk.position": positionOf(parent.states.indexOf(node)),
        }),
      },
    };
  }

  function edgeOf(arrow: Arrow, at: number): ElkEdge {
    const { from, to } = arrow;
    const id = `arrow${at}`;
    const lines = arrow.lines.map((line) => ({
      ...line,
      width: measures.lineWidth(line, measure),
    }));
    const source = isFromInside(arrow, from)
      ? ringOf(from).id
      : `state${places.get(from)}`;
    const target = `state${places.get(to)}`;
    // ELK keeps the order of the source if all arrows point ahead. Its own option for that fails with nested states.
    const isReversed = places.get(to)! < places.get(from)! &&
      !tree.isInside(from, to);
    arrows.set(id, { ...arrow, lines, isReversed });
    return {
      id,
      sources: [isReversed ? target : source],
      targets: [isReversed ? source : target],
      ...(lines.length > 0 && { labels: [labelBox(lines, isReversed)] }),
    };
  }

  function isFromInside({ from, to }: Arrow, node: ChartNode): boolean {
    return from === node && tree.isInside(to, from);
  }

  function ringOf(node: ChartNode): ElkNode {
    const size = measures.ringSize;
    return { id: `ring${places.get(node)}`, width: size, height: size };
  }

  function positionOf(place: number): string {
    const at = place * regionDistance;
    return direction === "DOWN" ? `(${at},0)` : `(0,${at})`;
  }
}

function widthOf(
  { key, states }: ChartNode,
  rows: readonly Line[],
  isFolded: boolean,
  measure: measures.Measure,
): number {
  const { dot, lineWidth, paddingX, stateWidthMin } = measures;
  // Beside the name is the button that folds, and then the number of states.
  const extra = states.length === 0 ? 0 : isFolded ? 50 : 24;
  const dots = isFolded ? dot.perRow * (dot.size + dot.gap) : 0;
  const widths = rows.map((row) => lineWidth(row, measure));
  const text = Math.max(measure(key, "name") + extra, dots, ...widths);
  return Math.ceil(Math.max(stateWidthMin, text + 2 * paddingX));
}

function heightOf(rows: readonly Line[]): number {
  const { nameHeight, rowHeight } = measures;
  return nameHeight + rows.length * rowHeight + (rows.length > 0 ? 4 : 0);
}

function paddingOf(
  rows: readonly Line[],
  isRoot: boolean,
  isOverview: boolean,
  leftMin: number,
): string {
  const { inset } = isOverview ? measures.overview : measures;
  const height = rows.length * measures.rowHeight;
  if (isRoot) {
    const top = height === 0 ? 8 : height + 24;
    return `[top=${top},left=${inset.left},bottom=8,right=8]`;
  }
  return `[top=${inset.top + height},left=${Math.max(inset.left, leftMin)},` +
    `bottom=${inset.bottom},right=${inset.right}]`;
}

function labelBox(lines: readonly SizedLine[], isReversed: boolean): ElkLabel {
  const { labelHeight, labelPadding } = measures;
  const width = Math.max(...lines.map((line) => line.width));
  return {
    width: Math.ceil(width) + 2 * labelPadding,
    height: labelHeight.first + (lines.length - 1) * labelHeight.more,
    text: "label",
    layoutOptions: {
      "elk.edgeLabels.inline": "true",
      // Next to the source, because the middle of a long arrow is out of view.
      "elk.layered.edgeLabels.centerLabelPlacementStrategy": isReversed
        ? "HEAD_LAYER"
        : "TAIL_LAYER",
    },
  };
}
