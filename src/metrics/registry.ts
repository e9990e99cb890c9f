/**
 * Counters and histograms in memory. Each metric has a limited number of series, however many label values other nodes cause.
 * The excess is added up in one more series, whose labels are all `other`, so that sums stay correct.
 *
 * @module
 */
import { getOrInsert } from "../wire/built_ins.ts";

/** Most series of a metric. A large node has a few hundred. */
export const seriesMax = 1_024;

/** A metric with its current values. */
export interface Family {
  /** For example `rookery_datagrams_total`. Names of counters end in `_total`. */
  readonly name: string;
  /** One sentence. */
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram";
  /** Names of the labels, in the same order as their values in `samples`. */
  readonly labels: readonly string[];
  /** One for each combination of label values. */
  readonly samples: Iterable<Sample>;
}

/** The current value of one series. */
export interface Sample {
  readonly labels: readonly string[];
  /** For histograms, the sum of all observed values. */
  readonly value: number;
  /** Histograms only: the number of values up to each bound. The last bound is infinity. */
  readonly buckets?: readonly number[];
  /** Histograms only: the bounds, without infinity. */
  readonly bounds?: readonly number[];
}

type Description = Pick<Family, "name" | "help" | "labels">;

/** One series, to which frequent callers can add without a lookup. */
export interface Cell {
  readonly labels: readonly string[];
  /** Must only grow. */
  value: number;
}

/** A metric whose series live in memory. */
abstract class Metric<Series extends Cell> {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
  protected readonly cells: Map<string, Series> = new Map();

  constructor({ name, help, labels }: Description) {
    this.name = name;
    this.help = help;
    this.labels = labels;
  }

  /** The series with these labels, or the one for the excess over {@linkcode seriesMax}. */
  cell(labels: readonly string[]): Series {
    const known = this.cells.get(labels.join("\0"));
    if (known) return known;
    const own = this.cells.size < seriesMax
      ? [...labels]
      : labels.map(() => "other");
    return getOrInsert(this.cells, own.join("\0"), () => this.create(own));
  }

  protected abstract create(labels: readonly string[]): Series;
}

export class Counter extends Metric<Cell> implements Family {
  readonly type = "counter";

  /** @param count Must not be negative. */
  add(labels: readonly string[], count = 1): void {
    this.cell(labels).value += count;
  }

  get samples(): Iterable<Sample> {
    return this.cells.values();
  }

  protected create(labels: readonly string[]): Cell {
    return { labels, value: 0 };
  }
}

/** Bounds in seconds, from the processing of a datagram to a pause that everybody notices. */
export const durationBounds: readonly number[] = [
  ...[0.000_1, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05],
  ...[0.1, 0.25, 0.5, 1, 2.5, 5, 10],
];

interface Spread extends Cell {
  readonly counts: number[];
}

/** Counts durations by label and length. */
export class Histogram extends Metric<Spread> implements Family {
  readonly type = "histogram";
  /** Called for each duration, for an exporter. */
  observed: ((labels: readonly string[], seconds: number) => void) | undefined;

  observe(labels: readonly string[], seconds: number): void {
    this.series(labels)(seconds);
  }

  /** Returns `observe` for one series, which frequent callers can use without a lookup. */
  series(labels: readonly string[]): (seconds: number) => void {
    const spread = this.cell(labels);
    return (seconds) => {
      const at = durationBounds.findIndex((bound) => seconds <= bound);
      spread.counts[at < 0 ? durationBounds.length : at]!++;
      spread.value += seconds;
      this.observed?.(spread.labels, seconds);
    };
  }

  get samples(): Iterable<Sample> {
    return [...this.cells.values()].map(({ labels, value, counts }) => {
      let sum = 0;
      const buckets = counts.map((count) => sum += count);
      return { labels, value, buckets, bounds: durationBounds };
    });
  }

  protected create(labels: readonly string[]): Spread {
    const counts = new Array<number>(durationBounds.length + 1).fill(0);
    return { labels, value: 0, counts };
  }
}

/** The values of the labels, and then a number. Readings with the same labels are added up. */
export type Reading = readonly [...labels: string[], value: number];

/** Makes a metric from values that were read just now. */
type Sampled = (
  name: string,
  help: string,
  labels: readonly string[],
  readings: Iterable<Reading>,
) => Family;

export const gauge: Sampled = sampled("gauge");
export const counter: Sampled = sampled("counter");

function sampled(type: Family["type"]): Sampled {
  return (name, help, labels, readings) => {
    const sums = new Map<string, Cell>();
    for (const reading of readings) {
      const own = reading.slice(0, -1) as string[];
      const zero = (): Cell => ({ labels: own, value: 0 });
      getOrInsert(sums, own.join("\0"), zero).value += reading.at(-1) as number;
    }
    return { name, help, type, labels, samples: [...sums.values()] };
  };
}
