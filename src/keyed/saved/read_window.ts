/**
 * Limits how many rows are being read, or wait in memory to be decoded. The size of a row is unknown until it has
 * arrived, so the latest rows stand for the next ones.
 *
 * @module
 */

/** Characters that the rows in the window should have together. */
const CHARS_MAX = 8_000_000;

/** Limits of the window, in rows. */
export const ROWS_MIN = 4, ROWS_MAX = 256;

/** After this time a read no longer counts, in ms. Its connection may hang. */
export const SLOW_MS = 1_000;

export class ReadWindow {
  /** When each read began, the oldest first. */
  readonly #reads = new Set<{ readonly sinceMs: number }>();
  /** Rises at once with a large row, and falls slowly. It starts high, since the first rows may be large. */
  #rowChars = 250_000;

  hasRoom(nowMs: number): boolean {
    for (const read of this.#reads) {
      if (nowMs - read.sinceMs < SLOW_MS) break;
      this.#reads.delete(read);
    }
    const rows = Math.min(CHARS_MAX / this.#rowChars, ROWS_MAX);
    return this.#reads.size < Math.max(rows, ROWS_MIN);
  }

  /** Returns the function that ends the read. */
  begin(sinceMs: number): () => void {
    const read = { sinceMs };
    this.#reads.add(read);
    return () => void this.#reads.delete(read);
  }

  noteRow(chars: number): void {
    this.#rowChars = Math.max(chars, 0.95 * this.#rowChars);
  }
}
