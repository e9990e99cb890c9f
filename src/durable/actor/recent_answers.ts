/**
 * The outcomes that a loaded actor has lately given to owed requests. With them, a node that waits for many needn't name all
 * their tags after each answer.
 *
 * A _cursor_ names a stored state. For a cursor, the actor tells either all outcomes since, or that it can't. It can't if
 * the state is too old, or if other appends than its own have followed: after a failover, a rewind or a step that was undone.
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
  #chars = 0;

  constructor(cursor: string) {
    this.#cursor = cursor;
  }

  /** Call it for each append that the store has accepted, with the cursor of the new state. */
  add(cursor: string, settled: readonly Settled[]): void {
    const chars = cursor.length + JSON.stringify(settled).length;
    this.#appends.push({ basis: this.#cursor, settled, chars });
    this.#cursor = cursor;
    this.#chars += chars;
    while (this.#chars > CHARS_MAX) this.#chars -= this.#appends.shift()!.chars;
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
