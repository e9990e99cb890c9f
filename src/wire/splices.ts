/**
 * Finds the places in which two strings differ, or two lists of primitive values. After each, it looks for the nearest
 * stretch that they have in common. The result isn't always the shortest, but the time is close to linear.
 *
 * @module
 */

type Sequence = string | readonly unknown[];

/** The old items from `from` up to `to` give way to the new ones from `start` up to `end`. */
export interface Splice {
  readonly from: number;
  readonly to: number;
  readonly start: number;
  readonly end: number;
}

/** With this many equal items, two sequences count as aligned again. */
const ANCHOR_ITEMS = 16;

/** The splices are in order and don't overlap. None cuts a surrogate pair. */
export function splicesOf(before: Sequence, after: Sequence): Splice[] {
  const splices: Splice[] = [];
  let from = 0, start = 0;
  while (true) {
    let kept = commonLength(before, from, after, start);
    if (from + kept === before.length && start + kept === after.length) break;
    if (cutsPair(before, from + kept) || cutsPair(after, start + kept)) kept--;
    from += kept;
    start += kept;
    let [to, end] = nextAnchor(before, from, after, start);
    while (to > from && end > start && before[to - 1] === after[end - 1]) {
      to--, end--;
    }
    if (cutsPair(before, to) || cutsPair(after, end)) to++, end++;
    splices.push({ from, to, start, end });
    from = to;
    start = end;
  }
  return splices;
}

function commonLength(
  before: Sequence,
  from: number,
  after: Sequence,
  start: number,
): number {
  const lengthMax = Math.min(before.length - from, after.length - start);
  let length = 0;
  // Comparing slices of strings is many times quicker than comparing their characters.
  for (let step = typeof after === "string" ? 8_192 : 0; step > 8; step /= 8) {
    while (
      length + step <= lengthMax &&
      before.slice(from + length, from + length + step) ===
        after.slice(start + length, start + length + step)
    ) length += step;
  }
  while (
    length < lengthMax && before[from + length] === after[start + length]
  ) length++;
  return length;
}

/** Where both go on alike, or else their ends. The search widens, so its time follows the size of the change. */
function nextAnchor(
  before: Sequence,
  from: number,
  after: Sequence,
  start: number,
): [to: number, end: number] {
  const skipMax = after.length - start - ANCHOR_ITEMS;
  const reachMax = 4 * Math.max(before.length - from, skipMax);
  for (let reach = 1; reach < reachMax; reach *= 4) {
    const near = before.slice(from, from + reach + ANCHOR_ITEMS);
    const last = Math.min(reach, skipMax);
    for (let skip = 0; skip <= last; skip = 2 * skip || 1) {
      const end = start + skip;
      const at = indexIn(near, after.slice(end, end + ANCHOR_ITEMS));
      if (at >= 0) return [from + at, end];
    }
  }
  return [before.length, after.length];
}

function indexIn(all: Sequence, part: Sequence): number {
  if (typeof all === "string") return all.indexOf(part as string);
  let at = all.indexOf(part[0]);
  while (at >= 0 && commonLength(all, at, part, 0) < part.length) {
    at = all.indexOf(part[0], at + 1);
  }
  return at;
}

function cutsPair(sequence: Sequence, at: number): boolean {
  return typeof sequence === "string" && sequence.codePointAt(at - 1)! > 0xffff;
}
