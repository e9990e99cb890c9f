/**
 * What a step changed, in texts: its states, and the numbers in its context.
 *
 * @module
 */
import { differencesWithin } from "../../watch/differences.ts";
import type { Change, Json, StateValue, Step } from "../../watch/frame.ts";
import { collectionOf, entriesOf } from "./json_text.ts";
import { leafText, leavesOf } from "../words/state_text.ts";

/** Values in a sparkline. */
export const valuesMax = 40;

export interface Move {
  /** Innermost states that were left, such as `wait`. */
  readonly from: string;
  /** Innermost states that were entered. */
  readonly to: string;
}

/** The states that changed, one move for each region. */
export function movesOf(
  before: StateValue | undefined,
  after: StateValue | undefined,
): readonly Move[] {
  if (before === undefined || after === undefined) return [];
  const [left, entered] = [leavesOf(before), leavesOf(after)];
  const textOf = ({ region, name }: typeof left[number]) => `${region}.${name}`;
  const [old, now] = [left, entered].map((leaves) =>
    new Set(leaves.map(textOf))
  );
  const gone = left.filter((leaf) => !now!.has(textOf(leaf)));
  const fresh = entered.filter((leaf) => !old!.has(textOf(leaf)));
  const nameOf = (leaf: typeof left[number]): string =>
    leafText(leaf, [...left, ...entered]);
  const sameRegion = gone.flatMap((leaf) => {
    const { region } = leaf, next = fresh.find((it) => it.region === region);
    return next ? [{ region, from: nameOf(leaf), to: nameOf(next) }] : [];
  });
  const isMoved = ({ region }: { readonly region: string }) =>
    sameRegion.some((move) => move.region === region);
  const names = (leaves: typeof left) =>
    leaves.filter((leaf) => !isMoved(leaf)).map(nameOf).join(", ");
  const [from, to] = [names(gone), names(fresh)];
  return [
    ...sameRegion.map(({ from, to }) => ({ from, to })),
    ...from !== "" || to !== "" ? [{ from, to }] : [],
  ];
}

/**
 * Takes changes of whole lists and records apart. Older recordings have all changes of a list that way. A node sends those
 * whole that are too many, too deep, or within an object of a class.
 */
export function innermostChanges(
  changes: readonly Change[] = [],
): readonly Change[] {
  return changes.flatMap((change) => {
    const [before, after] = [change.before, change.after].map(contentOf);
    const parts = differencesWithin({ path: change.path, before, after });
    if (parts) return innermostChanges(parts as readonly Change[]);
    const isSame =
      JSON.stringify(change.before) === JSON.stringify(change.after);
    return isSame ? [] : [change];
  });
}

/** What holds the entries of a value; undefined if it has none, as a placeholder. */
function contentOf(value: Json | undefined): Json | undefined {
  if (value === undefined || !entriesOf(value)) return undefined;
  return collectionOf(value)?.entries ?? value;
}

/** The last values of a number in the context, oldest first; empty if it has always been the same. */
export function valuesOf(steps: readonly Step[], key: string): number[] {
  const values: number[] = [];
  for (const step of steps.toReversed()) {
    const change = step.changes?.find(({ path }) =>
      path.length === 1 && path[0] === key
    );
    if (!change) continue;
    const { before, after } = change as Change;
    // After a restart, it begins with another value.
    if (values.length > 0 && values.at(-1) !== after) break;
    if (values.length === 0 && typeof after === "number") values.push(after);
    if (typeof before !== "number" || values.length >= valuesMax) break;
    values.push(before);
  }
  return values.reverse();
}
