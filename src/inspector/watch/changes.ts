/**
 * Lists what changed in a context, within the limits of a step.
 *
 * @module
 */
import { type Difference, differencesWithin } from "./differences.ts";
import type { Change } from "./frame.ts";
import { jsonOf } from "./json_value.ts";

/** Changes listed for one step. */
const changesMax = 20;

/** Keys that lead to a change. A deeper one is sent as a change of the value around it, which the page takes apart. */
const pathMax = 8;

/** Values compared for one step. If all are copies, the others count as a change of the value around them. */
const comparedMax = 5_000;

/** Size of each value, in characters of JSON. */
const valueCharsMax = 2_000;

/** Compares two contexts. */
export function changesBetween(
  before: unknown,
  after: unknown,
): readonly Change[] {
  if (Object.is(before, after)) return [];
  const whole = {
    path: [],
    ...before !== undefined && { before },
    ...after !== undefined && { after },
  };
  return changesOf(whole, { left: comparedMax }).slice(0, changesMax);
}

function changesOf(
  difference: Difference,
  budget: { left: number },
): readonly Change[] {
  const parts = difference.path.length < pathMax &&
    differencesWithin(difference);
  if (!parts) return asWhole(difference);
  const changes: Change[] = [];
  for (const part of parts) {
    if (changes.length > changesMax || budget.left-- <= 0) {
      // A part of the changes would let the page compute a list that the actor never had.
      const whole = difference.path.length > 0 ? asWhole(difference) : [];
      return whole.length > 0 ? whole : changes;
    }
    changes.push(...changesOf(part, budget));
  }
  return changes;
}

function asWhole(difference: Difference): readonly Change[] {
  const { path, before, after } = difference;
  const change = {
    path,
    ..."before" in difference && { before: jsonOf(before, valueCharsMax) },
    ..."after" in difference && { after: jsonOf(after, valueCharsMax) },
  };
  // A copy with the same content is no change.
  const isSame = JSON.stringify(change.before) === JSON.stringify(change.after);
  return isSame ? [] : [change];
}
