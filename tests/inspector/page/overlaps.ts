/**
 * Finds parts of a drawing that cover each other.
 *
 * @module
 */
import type {
  Box,
  Drawing,
  DrawnArrow,
  DrawnState,
} from "../../../src/inspector/page/chart/drawing.ts";
import {
  inset,
  overview,
  rowHeight,
} from "../../../src/inspector/page/chart/measures.ts";

/** Boxes that share less than this only touch, in px. */
const touchMax = 0.5;

/** Height of the name of a state with states in it, in px. */
const headHeight = inset.top - 12;

/** Describes each overlap of states, texts and arrows. */
export function overlapsIn({ states, arrows, isOverview }: Drawing): string[] {
  const head = isOverview ? overview.nameHeight : headHeight;
  const labelled = arrows.filter(({ label }) => label);
  return [
    ...states.flatMap((state, at) => [
      ...isInParent(state, states, head)
        ? []
        : [`${state.node.id} leaves its parent`],
      ...states.slice(0, at)
        .filter((other) =>
          other.parent === state.parent && overlap(state, other)
        )
        .map((other) => `${state.node.id} on ${other.node.id}`),
    ]),
    ...labelled.flatMap((arrow, at) => [
      ...labelled.slice(0, at)
        .filter((other) => overlap(arrow.label!, other.label!))
        .map((other) => `${nameOf(arrow)} on the label of ${nameOf(other)}`),
      ...states.filter((state) => isOnState(arrow.label!, state))
        .map(({ node }) => `${nameOf(arrow)}'s label on ${node.id}`),
      ...arrows.filter((other) => other !== arrow)
        .filter((other) => runsOver(other, arrow.label!))
        .map((other) => `${nameOf(other)} over the label of ${nameOf(arrow)}`),
    ]),
    ...arrows.flatMap((arrow) =>
      states.filter((state) => runsOver(arrow, textOf(state, head)))
        .map(({ node }) => `${nameOf(arrow)} over the text of ${node.id}`)
    ),
  ];
}

function isInParent(
  state: DrawnState,
  all: readonly DrawnState[],
  head: number,
): boolean {
  const parent = all.find(({ node }) => node === state.parent);
  return !parent ||
    (contains(parent, state) && !overlap(textOf(parent, head), state));
}

/** Whether a label is on the border of a state or on its text. */
function isOnState(label: Box, state: DrawnState): boolean {
  return overlap(label, state) &&
    (!contains(state, label) || overlap(label, textOf(state)));
}

/** The part of a state with its text: all of it, or the head of one with states in it. */
function textOf(state: DrawnState, head: number = headHeight): Box {
  if (state.inside !== "open") return state;
  const rows = state.rows.length * rowHeight;
  // The machine itself has no visible name.
  const height = state.parent ? head + rows : rows;
  return { ...state, width: Math.min(state.width, 160), height };
}

function runsOver({ points }: DrawnArrow, box: Box): boolean {
  return points.slice(1).some((to, at) => {
    const from = points[at]!;
    return overlap(box, {
      x: Math.min(from.x, to.x) - touchMax,
      y: Math.min(from.y, to.y) - touchMax,
      width: Math.abs(from.x - to.x) + 2 * touchMax,
      height: Math.abs(from.y - to.y) + 2 * touchMax,
    });
  });
}

/** Whether two boxes share more than a border. */
export function overlap(a: Box, b: Box): boolean {
  return a.x + a.width > b.x + touchMax && b.x + b.width > a.x + touchMax &&
    a.y + a.height > b.y + touchMax && b.y + b.height > a.y + touchMax;
}

/** Whether `inner` is in `outer`, borders included. */
export function contains(outer: Box, inner: Box): boolean {
  return inner.x > outer.x - touchMax && inner.y > outer.y - touchMax &&
    inner.x + inner.width < outer.x + outer.width + touchMax &&
    inner.y + inner.height < outer.y + outer.height + touchMax;
}

function nameOf({ id, from, to }: DrawnArrow): string {
  return `${id} (${from} → ${to})`;
}
