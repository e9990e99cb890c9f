/**
 * Notices that PostgreSQL has lost a write which it had acknowledged. Each write inserts a numbered _mark_, and checks that
 * the marks of the latest acknowledged writes are still there.
 *
 * A database loses its latest commits, never one in between. So the mark of a write stands for all writes that were
 * acknowledged before it was sent, and only those of writes that overlapped need checking.
 *
 * @module
 */
import type { LifeListener } from "../rewinds.ts";
import type { DriverError } from "./postgres_errors.ts";
import { MARK_GONE, OTHER_LIFE } from "./postgres_guard.ts";

/** Marks that one write removes, once they are needless. */
const REMOVED_AT_ONCE = 64;

/** Any node removes the marks that are older than a day, since their process may have ended. */
export const forgetMarks =
  "DELETE FROM durable_mark WHERE at < now() - interval '1 day'";

/** So a store that has written nothing for this time, in ms, checks none. */
const CHECKED_MS = 12 * 3_600_000;

/** The mark of a write that is under way. */
export interface Mark {
  readonly series: Series;
  readonly n: number;
  /** The marks that it checks, in ascending order. */
  readonly seen: readonly number[];
  /** Its arguments for the guard. */
  readonly values: readonly unknown[];
}

/** The marks since the store was created, or since the latest loss. */
interface Series {
  readonly writer: string;
  readonly underWay: Set<Mark>;
  /** The acknowledged marks for which no other one stands, in ascending order. */
  latest: readonly number[];
  acknowledgedAtMs: number;
  next: number;
  removedUntil: number;
}

/** The arguments for the guard of a write without a mark. */
export const unmarked: readonly null[] = Array(6).fill(null);

export class Marks {
  /** Counts the lives of the database that this store has seen. */
  life = 0;
  /** The server's name for the current life. Null for a command, which keeps nothing that it has read. */
  #lifeName: string | null = null;
  #series: Series = newSeries();
  readonly #listeners = new Set<LifeListener>();

  get lifeName(): string | undefined {
    return this.#lifeName ?? undefined;
  }

  /** Call it before the first read. A store that is opened again learns of another life with its next write. */
  open(lifeName: string): void {
    this.#lifeName ??= lifeName;
  }

  watch(listener: LifeListener, signal?: AbortSignal): void {
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => this.#listeners.delete(listener));
    listener(this.life, false, this.lifeName);
  }

  /** Returns the mark for a write. Pass it to `acknowledged` or to `failed`. */
  begin(): Mark {
    const series = this.#series, n = series.next++;
    if (Date.now() - series.acknowledgedAtMs > CHECKED_MS) series.latest = [];
    const { writer, latest: seen, underWay, removedUntil } = series;
    if (n % REMOVED_AT_ONCE === 0) {
      const needed = [...underWay].flatMap((each) => [each.n, ...each.seen]);
      series.removedUntil = Math.min(n, ...seen, ...needed);
    }
    const removed = [removedUntil, series.removedUntil];
    const values = [this.#lifeName, writer, n, seen, ...removed];
    const mark = { series, n, seen, values };
    underWay.add(mark);
    return mark;
  }

  acknowledged(mark: Mark): void {
    const { series, n, seen } = mark;
    series.underWay.delete(mark);
    series.latest = [...series.latest.filter((each) => !seen.includes(each)), n]
      .sort((a, b) => a - b);
    series.acknowledgedAtMs = Date.now();
  }

  /** Begins another life if the error shows one. Writes that were under way report the same, which counts once. */
  failed(mark: Mark, { code, detail = "" }: DriverError): void {
    mark.series.underWay.delete(mark);
    const isRewound = code === MARK_GONE && mark.series === this.#series;
    const isOther = code === OTHER_LIFE && detail !== this.#lifeName;
    if (!isRewound && !isOther) return;
    if (isRewound) this.#series = newSeries();
    this.#lifeName &&= detail;
    this.life++;
    for (const listener of this.#listeners) {
      listener(this.life, isRewound, this.lifeName);
    }
  }
}

function newSeries(): Series {
  return {
    writer: crypto.randomUUID(),
    underWay: new Set(),
    latest: [],
    acknowledgedAtMs: 0,
    next: 1,
    removedUntil: 1,
  };
}
