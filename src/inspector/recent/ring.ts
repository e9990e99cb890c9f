/**
 * Keeps the latest rows, up to a fixed number.
 *
 * @module
 */

const rowsMax = 5_000;

export class Ring<Row extends { readonly atMs: number }> {
  /** No row after this time is missing. */
  sinceMs: number;
  #rows: Row[] = [];
  /** The place of the oldest row. */
  #start = 0;

  constructor(sinceMs: number) {
    this.sinceMs = sinceMs;
  }

  /** The oldest first. */
  rows(): Row[] {
    return this.#rows.slice(this.#start).concat(
      this.#rows.slice(0, this.#start),
    );
  }

  add(row: Row): void {
    if (this.#rows.length < rowsMax) return void this.#rows.push(row);
    this.#rows[this.#start] = row;
    this.#start = (this.#start + 1) % rowsMax;
    this.sinceMs = this.#rows[this.#start]!.atMs;
  }

  removeBefore(atMs: number): void {
    this.#rows = this.rows().filter((row) => row.atMs >= atMs);
    this.#start = 0;
    this.sinceMs = Math.max(this.sinceMs, atMs);
  }
}
