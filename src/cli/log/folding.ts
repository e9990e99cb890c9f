/**
 * Folds repeated lines: writes the first at once, counts those that follow, and writes the latest with the count when the
 * interval ends. So new lines are never late, and repeated ones don't fill the disk.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** Different lines remembered at once. For one more, the oldest is written and removed. */
const foldedLinesMax = 512;

export type FoldingClock = Pick<Clock, "setTimeout" | "clearTimeout">;

interface Fold<Line> {
  line: Line;
  /** Lines since the last one that was written. */
  count: number;
}

export class Folding<Line> {
  readonly #clock: FoldingClock;
  readonly #write: (line: Line, repeats: number) => void;
  readonly #folds = new Map<string, Fold<Line>>();
  #everyMs = 0;
  #timer: unknown;

  /** @param write Gets a line, and how often it was repeated since it was last written: 0 for the first. */
  constructor(
    clock: FoldingClock,
    write: (line: Line, repeats: number) => void,
  ) {
    this.#clock = clock;
    this.#write = write;
  }

  /** The interval in which repeated lines are only counted. With 0, the default, each line is written. */
  set everyMs(everyMs: number) {
    this.flush();
    this.#everyMs = everyMs;
  }

  /** Writes or counts a line. Lines with the same `key` repeat each other. */
  take(key: string, line: Line): void {
    if (this.#everyMs === 0) return this.#write(line, 0);
    const fold = this.#folds.get(key);
    if (fold) {
      fold.line = line;
      fold.count++;
      return;
    }
    const [oldest] = this.#folds.keys();
    if (this.#folds.size >= foldedLinesMax) this.#remove(oldest!);
    this.#folds.set(key, { line, count: 0 });
    this.#timer ??= this.#clock.setTimeout(this.#endInterval, this.#everyMs);
    this.#write(line, 0);
  }

  /** Writes all counted lines, and forgets them. */
  flush(): void {
    for (const key of this.#folds.keys()) this.#remove(key);
    if (this.#timer !== undefined) this.#clock.clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  readonly #endInterval = (): void => {
    this.#timer = undefined;
    for (const [key, fold] of this.#folds) {
      if (fold.count === 0) this.#folds.delete(key);
      else this.#write(fold.line, fold.count);
      fold.count = 0;
    }
    if (this.#folds.size > 0) {
      this.#timer = this.#clock.setTimeout(this.#endInterval, this.#everyMs);
    }
  };

  #remove(key: string): void {
    const { line, count } = this.#folds.get(key)!;
    this.#folds.delete(key);
    if (count > 0) this.#write(line, count);
  }
}
