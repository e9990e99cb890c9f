/**
 * The outcomes that a loaded actor has lately given to owed requests. With them, a node that waits for many needn't name all
 * their tags after each answer.
 *
 * A _cursor_ names a stored state. For a cursor, the actor tells either all outcomes since, or that it can't. It can't if
 * the state is too old, or if other appends than its own have followed: after a failover, a rewind or a step that was undone.
 *
 * It keeps only appends that have outcomes or follow a question, and no more of them than it owes requests. Beyond that, naming
 * all tags costs less than one tag for each append.
 *
 * @module
 */
import type { Outcome } from "../format/message.ts";

export type Settled = readonly [tag: string, outcome: Outcome];

/** Limit of what an actor keeps, and so of what it tells at once, in characters. The oldest appends go first. */
const CHARS_MAX = 64_000;

interface Append {
  /** The cursor of the state before it. */
  readonly basis: string;
  readonly settled: readonly Settled[];
  readonly chars: number;
}

export class RecentAnswers {
  readonly #appends: Append[] = [];
  /** That of the stored state. */
  #cursor: string;
  /** Whether a caller has got that cursor. */
  #isGiven = false;
  #chars = 0;

  constructor(cursor: string) {
    this.#cursor = cursor;
  }

  get chars(): number {
    return this.#chars;
  }

  /** Returns the cursor with which a caller can ask for the next outcomes. */
  giveCursor(): string {
    this.#isGiven = true;
    return this.#cursor;
  }

  /** Call it for each append that the store has accepted, with the cursor of the new state and the number of its owed requests. */
  add(cursor: string, settled: readonly Settled[], owed: number): void {
    if (this.#isGiven || settled.length > 0) {
      const chars = cursor.length + JSON.stringify(settled).length;
      this.#appends.push({ basis: this.#cursor, settled, chars });
      this.#chars += chars;
    }
    this.#cursor = cursor;
    this.#isGiven = false;
    while (this.#chars > CHARS_MAX || this.#appends.length > owed) {
      this.#chars -= this.#appends.shift()!.chars;
    }
  }

  /** All outcomes since a state, up to those that the next append will store; undefined if some are unknown or too long. */
  after(cursor: string, unstored: readonly Settled[]): Settled[] | undefined {
    const at = cursor === this.#cursor
      ? this.#appends.length
      : this.#appends.findLastIndex(({ basis }) => basis === cursor);
    if (at < 0 || JSON.stringify(unstored).length > CHARS_MAX) return undefined;
    return this.#appends.slice(at).flatMap(({ settled }) => settled)
      .concat(unstored);
  }
}
