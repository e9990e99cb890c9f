/**
 * Lays out a chart with ELK.
 *
 * @module
 */
import type { ChartNode } from "../../chart/chart.ts";
import { listedIn } from "./listed_transitions.ts";
import type { Drawing } from "./drawing.ts";
import type { Elk, ElkEdge, ElkNode } from "./elk_graph.ts";
import { type Graph, graphOf, type Way } from "./graph.ts";
import type { Measure } from "./measures.ts";
import { drawingOf } from "./placed.ts";
import { fitted, type Size } from "./view.ts";

/** An overview at this scale has names of over 10 px, so no further layout is tried. */
const goodScale = 0.8;

/** A graph with more states and arrows than this gets the options `cheap`. */
const elementsMax = 300;

/**
 * Lays out a chart, in the other direction if ELK fails in this one.
 *
 * @throws If ELK fails in both.
 */
export async function layoutOf(
  chart: ChartNode,
  elk: Elk,
  measure: Measure,
  way: Way,
): Promise<Drawing> {
  if (way.overviewIn) {
    return overviewOf(chart, elk, measure, way, way.overviewIn);
  }
  const listed = listedIn(chart);
  const other = way.direction === "DOWN" ? "RIGHT" : "DOWN";
  let failure: unknown;
  for (const direction of [way.direction, other] as const) {
    const graph = graphOf(chart, measure, { ...way, direction }, listed);
    try {
      const laid = await elk(elkGraphOf(graph, direction));
      return drawingOf(graph, laid, direction);
    } catch (error) {
      failure = error;
    }
  }
  throw new Error("ELK cannot lay out this chart", { cause: failure });
}

/**
 * Tries both directions, and then both with chains of states and rows of regions wrapped like text, which is harder to
 * follow. Returns the first overview that is easy to read in the pane, or else the one that fits best.
 */
async function overviewOf(
  chart: ChartNode,
  elk: Elk,
  measure: Measure,
  way: Way,
  pane: Size,
): Promise<Drawing> {
  const wrapped: Options = {
    ...compact,
    "elk.layered.wrapping.strategy": "MULTI_EDGE",
    "elk.layered.wrapping.additionalEdgeSpacing": "0",
    "elk.aspectRatio": String(pane.width / pane.height),
  };
  const scaleOf = (drawing: Drawing): number => fitted(drawing, pane).scale;
  let best: Drawing | undefined, failure: unknown;
  for (const options of [compact, wrapped]) {
    for (const direction of ["DOWN", "RIGHT"] as const) {
      const graph = graphOf(chart, measure, { ...way, direction }, new Set());
      const edges = [
        ...graph.edges,
        ...options === wrapped ? spacersOf(graph) : [],
      ];
      try {
        const laid = await elk(
          elkGraphOf({ ...graph, edges }, direction, options),
        );
        const drawing = drawingOf(graph, laid, direction);
        if (!best || scaleOf(drawing) > scaleOf(best)) {
          best = drawing;
        }
        if (scaleOf(best) >= goodScale || isLarge(graph)) return best;
      } catch (error) {
        failure = error;
      }
    }
  }
  if (best) return best;
  throw new Error("ELK cannot lay out this overview", { cause: failure });
}

/** Edges that aren't drawn. They make ELK arrange the regions of each parallel state in a grid instead of one row. */
function spacersOf({ states }: Graph): readonly ElkEdge[] {
  const regions = [...states].filter(([, { parent }]) =>
    parent?.type === "parallel"
  );
  const rows = Map.groupBy(regions, ([, { parent }]) => parent);
  return [...rows.values()].flatMap((row) => {
    const columns = Math.ceil(Math.sqrt(row.length));
    return row.slice(columns).map(([id], at): ElkEdge => ({
      id: `before_${id}`,
      sources: [row[at]![0]],
      targets: [id],
    }));
  });
}

type Options = Readonly<Record<string, string>>;

/** For each state, because options are not inherited. */
const everywhere: Options = {
  "elk.algorithm": "layered",
  "elk.hierarchyHandling": "INCLUDE_CHILDREN",
  "elk.edgeRouting": "ORTHOGONAL",
  "elk.json.shapeCoords": "ROOT",
  "elk.json.edgeCoords": "ROOT",
  "elk.layered.nodePlacement.strategy": "NETWORK_SIMPLEX",
  "elk.spacing.nodeNode": "20",
  "elk.spacing.edgeNode": "16",
  "elk.spacing.edgeEdge": "12",
  "elk.spacing.edgeLabel": "3",
  "elk.spacing.componentComponent": "28",
  "elk.layered.spacing.nodeNodeBetweenLayers": "24",
  "elk.layered.spacing.edgeNodeBetweenLayers": "14",
  "elk.layered.spacing.edgeEdgeBetweenLayers": "12",
};

/** An overview has no labels that need space between its states. */
const compact: Options = {
  "elk.spacing.nodeNode": "18",
  "elk.spacing.edgeNode": "8",
  "elk.spacing.edgeEdge": "5",
  "elk.layered.spacing.nodeNodeBetweenLayers": "14",
  "elk.layered.spacing.edgeNodeBetweenLayers": "9",
  "elk.layered.spacing.edgeEdgeBetweenLayers": "4",
};

/** These give arrows more bends and crossings, but lay out a thousand states in seconds instead of minutes. */
const cheap: Options = {
  "elk.layered.nodePlacement.strategy": "BRANDES_KOEPF",
  "elk.layered.thoroughness": "1",
};

function isLarge({ states, edges }: Graph): boolean {
  return states.size + edges.length > elementsMax;
}

/** The input for ELK. The options in `more` replace the usual ones. */
function elkGraphOf(
  graph: Graph,
  direction: Way["direction"],
  more: Options = {},
): ElkNode {
  const { root, edges } = graph;
  const options = {
    ...everywhere,
    ...(isLarge(graph) && cheap),
    ...more,
    "elk.direction": direction,
  };
  return {
    id: "drawing",
    layoutOptions: {
      ...options,
      "elk.padding": "[top=0,left=0,bottom=0,right=0]",
    },
    children: [withOptions(root, options)],
    edges,
  };
}

function withOptions(box: ElkNode, options: Options): ElkNode {
  if (!box.children) return box;
  return {
    ...box,
    layoutOptions: { ...options, ...box.layoutOptions },
    children: box.children.map((child) => withOptions(child, options)),
  };
}
