/**
 * Converts a graph that ELK has laid out to a drawing.
 *
 * @module
 */
import type { Box, Drawing, DrawnArrow, DrawnState, Point } from "./drawing.ts";
import type { ElkEdge, ElkNode } from "./elk_graph.ts";
import type { Graph, GraphArrow, GraphState, Way } from "./graph.ts";

export function drawingOf(
  graph: Graph,
  laid: ElkNode,
  direction: Way["direction"],
): Drawing {
  const boxes = [...inside(laid)];
  const { isOverview } = graph;
  // In an overview, a dot above a state would cover the name of its parent.
  const start = direction === "DOWN" || isOverview ? "left" : "above";
  const drawing = {
    isOverview,
    width: laid.width!,
    height: laid.height!,
    states: boxes.flatMap((box) => {
      const state = graph.states.get(box.id);
      return state ? [stateOf(state, box, start)] : [];
    }),
    rings: boxes.filter(({ id }) => id.startsWith("ring")).map(boxOf),
    arrows: laid.edges!.filter(({ id }) => graph.arrows.has(id)).map((edge) =>
      arrowOf(graph.arrows.get(edge.id)!, edge)
    ),
  };
  // The regions of an overview may be in several rows, which aligning would move onto each other.
  return isOverview ? drawing : aligned(drawing, direction);
}

function* inside({ children = [] }: ElkNode): Iterable<ElkNode> {
  for (const child of children) {
    yield child;
    yield* inside(child);
  }
}

function stateOf(
  { node, parent, rows, isFolded, isInitial }: GraphState,
  box: ElkNode,
  start: "left" | "above",
): DrawnState {
  return {
    ...boxOf(box),
    node,
    ...(parent && { parent }),
    rows,
    inside: isFolded ? "folded" : node.states.length > 0 ? "open" : "none",
    ...(isInitial && { start }),
  };
}

function arrowOf(
  { transitions, from, to, lines, isReversed }: GraphArrow,
  { id, sections, labels }: ElkEdge,
): DrawnArrow {
  const { startPoint, bendPoints = [], endPoint } = sections![0]!;
  const points = [startPoint, ...bendPoints, endPoint];
  return {
    id,
    transitions,
    from: from.id,
    to: to.id,
    points: isReversed ? points.reverse() : points,
    ...(lines.length > 0 && { label: { ...boxOf(labels![0]!), lines } }),
  };
}

function boxOf({ x = 0, y = 0, width = 0, height = 0 }: Partial<Box>): Box {
  return { x, y, width, height };
}

/** Lets the regions of each parallel state start and end together, unless arrows lead into them. */
function aligned(drawing: Drawing, direction: Way["direction"]): Drawing {
  const [at, size] = direction === "DOWN"
    ? ["y", "height"] as const
    : ["x", "width"] as const;
  let { states, rings, arrows } = drawing;
  for (const { node } of drawing.states) {
    const regions = states.filter((state) =>
      state.parent === node && node.type === "parallel" && !state.node.history
    );
    const start = Math.min(...regions.map((region) => region[at]));
    const length = Math.max(...regions.map((region) => region[size]));
    for (const region of regions) {
      const isIn = (box: Box) => box !== region && contains(region, box);
      const isTied = arrows.some(({ from, to, points }) =>
        from === region.node.id || to === region.node.id ||
        isIn(dotAt(points[0]!)) !== isIn(dotAt(points.at(-1)!))
      );
      if (isTied) continue;
      const by = start - region[at];
      const shifted = <T extends Point>(point: T): T => ({
        ...point,
        [at]: point[at] + by,
      });
      const inPlace = <T extends Box>(box: T): T =>
        isIn(box) ? shifted(box) : box;
      states = states.map((state) =>
        state === region
          ? { ...state, [at]: start, [size]: length }
          : inPlace(state)
      );
      rings = rings.map(inPlace);
      arrows = arrows.map((arrow) =>
        isIn(dotAt(arrow.points[0]!))
          ? {
            ...arrow,
            points: arrow.points.map(shifted),
            ...(arrow.label && { label: shifted(arrow.label) }),
          }
          : arrow
      );
    }
  }
  return { ...drawing, states, rings, arrows };
}

function dotAt(point: Point): Box {
  return { ...point, width: 0, height: 0 };
}

/** Whether `inner` is in `outer`. */
export function contains(outer: Box, inner: Box): boolean {
  return inner.x >= outer.x && inner.y >= outer.y &&
    inner.x + inner.width <= outer.x + outer.width &&
    inner.y + inner.height <= outer.y + outer.height;
}
