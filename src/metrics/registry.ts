/**
 * Counters and histograms in memory. Each metric has a limited number of series, however many label values other nodes cause.
 * The excess is added up in one more series, whose labels are all `other`, so that sums stay correct.
 *
 * @module
 */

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

export class Counter implements Family {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
  readonly type = "counter";
  readonly #cells = new Map<string, Cell>();

  constructor({ name, help, labels }: Description) {
    this.name = name;
    this.help = help;
    this.labels = labels;
  }

  /** @param count Must not be negative. */
  add(labels: readonly string[], count = 1): void {
    this.cell(labels).value += count;
  }

  /** The series with these labels, or the one for the excess over {@linkcode seriesMax}. */
  cell(labels: readonly string[]): Cell {
    return cellOf(this.#cells, labels, (own) => ({ labels: own, value: 0 }));
  }

  get samples(): Iterable<Sample> {
    return this.#cells.values();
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
export class Histogram implements Family {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
  readonly type = "histogram";
  /** Called for each duration, for an exporter. */
  observed: ((labels: readonly string[], seconds: number) => void) | undefined;
  readonly #spreads = new Map<string, Spread>();

  constructor({ name, help, labels }: Description) {
    this.name = name;
    this.help = help;
    this.labels = labels;
  }

  observe(labels: readonly string[], seconds: number): void {
    this.series(labels)(seconds);
  }

  /** Returns `observe` for one series, which frequent callers can use without a lookup. */
  series(labels: readonly string[]): (seconds: number) => void {
    const spread = cellOf(this.#spreads, labels, (own) => {
      const counts = new Array<number>(durationBounds.length + 1).fill(0);
      return { labels: own, value: 0, counts };
    });
    return (seconds) => {
      const at = durationBounds.findIndex((bound) => seconds <= bound);
      spread.counts[at < 0 ? durationBounds.length : at]!++;
      spread.value += seconds;
      this.observed?.(spread.labels, seconds);
    };
  }

  get samples(): Iterable<Sample> {
    return [...this.#spreads.values()].map(({ labels, value, counts }) => {
      let sum = 0;
      const buckets = counts.map((count) => sum += count);
      return { labels, value, buckets, bounds: durationBounds };
    });
  }
}

function cellOf<C extends Cell>(
  cells: Map<string, C>,
  labels: readonly string[],
  create: (labels: readonly string[]) => C,
): C {
  const key = labels.join("\0");
  const known = cells.get(key);
  if (known) return known;
  if (cells.size < seriesMax) {
    const cell = create([...labels]);
    cells.set(key, cell);
    return cell;
  }
  const others = labels.map(() => "other");
  const othersKey = others.join("\0");
  const cell = cells.get(othersKey) ?? create(others);
  cells.set(othersKey, cell);
  return cell;
}
