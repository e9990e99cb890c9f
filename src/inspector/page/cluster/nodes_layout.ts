/**
 * Places the nodes and connections of the map.
 *
 * @module
 */
import type { Point } from "../chart/drawing.ts";
import type { MapLink, MapNode } from "./map.ts";

/** In px from the top left. */
export interface PlacedNode extends Point {
  readonly node: MapNode;
  /** Whether its text is beside it, because lines go down from it. */
  readonly isBeside: boolean;
}

/** One direction of a connection. */
export interface Lane {
  readonly from: string;
  readonly to: string;
  readonly start: Point;
  readonly end: Point;
  readonly label: Point;
}

/** Space for the text of nodes, in px. */
const above = 16, below = 42, beside = 76;

/** Half of the distance between the two directions of a connection, in px. */
const laneOffset = 4;

/** Distance between a line and its label, in px. */
const labelOffset = 13;

/** The radius of nodes, in px. Smaller if there are many. */
export function radiusFor(count: number, height: number): number {
  return Math.round(Math.min(26, height / 9, 150 / Math.sqrt(count + 20)));
}

/** Places nodes on an ellipse, the first at the top. Two are side by side. */
export function placedNodes(
  nodes: readonly MapNode[],
  width: number,
  height: number,
): readonly PlacedNode[] {
  const radius = radiusFor(nodes.length, height);
  const [top, bottom] = [radius + above, height - radius - below];
  const across = Math.min(width / 2 - beside, 0.9 * height);
  const first = nodes.length === 2 ? -Math.PI / 2 : 0;
  const angles = nodes.map((_, at) => first + 2 * Math.PI * at / nodes.length);
  // Three nodes would not use the whole height.
  const depths = angles.map((angle) => -Math.cos(angle));
  const [least, most] = [Math.min(...depths), Math.max(...depths)];
  const isFlat = most - least < 0.01;
  return nodes.map((node, at) => ({
    node,
    isBeside: !isFlat && depths[at]! < -0.99,
    x: Math.round(
      width / 2 + (nodes.length > 1 ? Math.sin(angles[at]!) * across : 0),
    ),
    y: Math.round(
      isFlat
        ? (top + bottom) / 2
        : top + (bottom - top) * (depths[at]! - least) / (most - least),
    ),
  }));
}

/** Both directions of each connection between placed nodes. */
export function lanesOf(
  links: readonly MapLink[],
  placed: readonly PlacedNode[],
  radius: number,
): readonly Lane[] {
  const places = new Map(placed.map((one) => [one.node.name, one]));
  return links.flatMap(({ from, to }) => {
    const [a, b] = [places.get(from), places.get(to)];
    if (!a || !b) return [];
    return [lane(a, b, radius), lane(b, a, radius)];
  });
}

/** Moves a line to the right, seen in its direction. */
function lane(a: PlacedNode, b: PlacedNode, radius: number): Lane {
  const length = Math.max(1, Math.hypot(b.x - a.x, b.y - a.y));
  const [ux, uy] = [(b.x - a.x) / length, (b.y - a.y) / length];
  const at = (along: number, aside: number) => ({
    x: Math.round(a.x + ux * along - uy * aside),
    y: Math.round(a.y + uy * along + ux * aside),
  });
  const gap = radius + 5;
  return {
    from: a.node.name,
    to: b.node.name,
    start: at(gap, laneOffset),
    end: at(length - gap, laneOffset),
    // Lines between opposite nodes cross in the middle.
    label: at(length * 0.35, laneOffset + labelOffset + 10 * Math.abs(uy)),
  };
}
