/**
 * What a follower has got lately. A database that has gone back in time gives the same numbers to other entries, and may
 * have passed the follower again before anyone notices. So only the entries themselves show where the follower must go on.
 *
 * @module
 */
import { hashOf } from "../../protocol/stable_hash.ts";
import {
  ENDLESS,
  type LogPage,
  type LogQuery,
  PAGE_ENTRIES,
} from "../format/logs.ts";

/** Limits of what is remembered, and so read again after each failure of the store. */
const ENTRIES_MAX = 1_024, CHARS_MAX = 8 * 2 ** 20;

export class Trail {
  /** The query with which the follower has begun. */
  readonly #origin: LogQuery;
  /** Of the entries from the number `#from` on. */
  #hashes: number[] = [];
  #lengths: number[] = [];
  #from = 0;
  #chars = 0;
  /** The bounds of the log in the latest page. */
  #first = 0;
  #last = 0;

  constructor(origin: LogQuery) {
    this.#origin = origin;
  }

  /** Remembers a page. Returns false instead if the bounds of the log have gone back. */
  add({ first, last, start, from, bodies }: LogPage): boolean {
    if (first < this.#first || last < this.#last) return false;
    // For a log that was never written, the store repeats the follower's own number.
    if (this.#last === 0 && first > last && start === 0) return true;
    this.#first = first;
    this.#last = last;
    if (from !== this.#from + this.#hashes.length) this.#restartAt(from);
    for (const body of bodies) {
      this.#hashes.push(hashOf(body));
      this.#lengths.push(body.length);
      this.#chars += body.length;
    }
    let excess = 0;
    while (
      this.#hashes.length - excess > ENTRIES_MAX || this.#chars > CHARS_MAX
    ) this.#chars -= this.#lengths[excess++]!;
    this.#hashes.splice(0, excess);
    this.#lengths.splice(0, excess);
    this.#from += excess;
    return true;
  }

  /**
   * Compares the remembered entries with the store. If it has lost some, returns the query with which the follower goes on
   * in place of `next`.
   */
  async check(
    next: LogQuery,
    read: (query: LogQuery) => Promise<LogPage>,
  ): Promise<LogQuery | undefined> {
    if (this.#last === 0) return undefined;
    const { id, name } = next, before = this.#from + this.#hashes.length;
    const range = { id, name, before, tail: ENDLESS, limit: PAGE_ENTRIES };
    const { first, last, start } = await read({ ...range, after: 0, tail: 0 });
    const oldest = Math.max(this.#from, first);
    let n = oldest, hasSame = false;
    while (n < before) {
      const { from, bodies } = await read({ ...range, after: n - 1 });
      const other = bodies.findIndex((body, at) =>
        hashOf(body) !== this.#hashes[from + at - this.#from]
      );
      const same = other < 0 ? bodies.length : other;
      hasSame ||= same > 0;
      n = from + same;
      if (other >= 0 || same === 0) break;
    }
    const isLost = n < before || last < Math.min(next.after, this.#last) ||
      !hasSame && first < this.#first;
    this.#first = first;
    this.#last = last;
    if (!isLost) return undefined;
    // A reader of a piped log expects `isFirst` before it drops anything.
    if (!hasSame || start > 0) {
      this.#restartAt(0);
      const after = Math.min(this.#origin.after, last);
      return { ...this.#origin, after, run: next.run };
    }
    this.#hashes.length = n - this.#from;
    for (const length of this.#lengths.splice(n - this.#from)) {
      this.#chars -= length;
    }
    return { ...next, after: n - 1 };
  }

  #restartAt(from: number): void {
    this.#hashes = [];
    this.#lengths = [];
    this.#chars = 0;
    this.#from = from;
  }
}
