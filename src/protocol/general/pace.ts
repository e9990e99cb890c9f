/**
 * Measures the turns of a line. A turn is the time that the line needs for one event.
 *
 * Turns may be uneven: a few steps are slow, or a machine takes its events in bursts. Quick turns are therefore added up to
 * spans, so that a window of spans always has enough slow ones for a mean.
 *
 * @module
 */

/** Nothing is known before the first number of turns. The median covers the second. */
const TURNS_MIN = 4, TURNS_MAX = 16;

/** A span ends after so many ms, or so many turns. */
const SPAN_MS = 20, SPAN_TURNS = 64;

/** The number of spans in the window. */
const SPANS_MAX = 64;

/** One of so many spans, and at least one, may be a pause. It counts like the longest of the others. */
const SPANS_PER_PAUSE = 16;

export class Pace {
  /** The median of the latest turns, in ms. It is too short if they are uneven, so a forecast with it refuses no ask by chance. */
  usualMs = Infinity;
  meanMs = Infinity;
  /** The longest span that isn't a pause. */
  slowMs = 0;
  readonly #turns: number[] = [];
  /** The latest comes first. */
  readonly #spans = [{ ms: 0, turns: 0 }];

  /** Notes the time of `count` turns, which were taken together. */
  add(ms: number, count: number): void {
    const turns = this.#turns, spans = this.#spans, latest = spans[0]!;
    const isKnown = turns.push(ms / count) > TURNS_MAX;
    if (isKnown) turns.shift();
    latest.ms += ms;
    latest.turns += count;
    if (latest.turns >= SPAN_TURNS || latest.ms >= SPAN_MS) {
      if (spans.unshift({ ms: 0, turns: 0 }) > SPANS_MAX) spans.pop();
    } else if (isKnown) return;
    const pauses = Math.floor(spans.length / SPANS_PER_PAUSE) || 1;
    this.slowMs = longest(spans.map((span) => span.ms), pauses);
    let sumMs = 0, sum = 0;
    for (const span of spans) {
      sumMs += Math.min(span.ms, Math.max(this.slowMs, SPAN_MS));
      sum += span.turns;
    }
    if (sum < TURNS_MIN) return;
    this.usualMs = longest(turns, turns.length >> 1);
    this.meanMs = Math.max(this.usualMs, sumMs / sum);
  }
}

/** The longest time after `skipped` others. */
function longest(times: readonly number[], skipped: number): number {
  return times.toSorted((a, b) => b - a)[skipped] ?? 0;
}
