/**
 * Counts what becomes of an overlay's events on this node, by their type.
 *
 * @module
 */

/** Most types with counts of their own. Types may contain ids, and other members choose them too. */
export const typesMax = 256;

export interface TypeCount {
  /** Undefined for the sum of the types beyond the limit. */
  readonly type: string | undefined;
  /** Accepted from this process. */
  published: number;
  /** Passed on to other members, once for each of them. */
  sent: number;
  /** Passed to subscribers in this process. */
  delivered: number;
  /** By reason, once for each member that may lack the event. */
  readonly dropped: Record<string, number>;
  /** By reason: `publish` has thrown, or a listener's schema has. */
  readonly refused: Record<string, number>;
}

export class TypeCounts {
  readonly #counts = new Map<string, TypeCount>();
  #others: TypeCount | undefined;

  /** The counts to add to. Runs for each event. */
  of(type: string): TypeCount {
    const known = this.#counts.get(type);
    if (known) return known;
    if (this.#counts.size >= typesMax) return this.#others ??= zero(undefined);
    const added = zero(type);
    this.#counts.set(type, added);
    return added;
  }

  drop(type: string, reason: string, count: number): void {
    const { dropped } = this.of(type);
    dropped[reason] = (dropped[reason] ?? 0) + count;
  }

  refuse(type: string, reason: string): void {
    const { refused } = this.of(type);
    refused[reason] = (refused[reason] ?? 0) + 1;
  }

  /** A copy of all counts. */
  all(): readonly TypeCount[] {
    const others = this.#others ? [this.#others] : [];
    return structuredClone([...this.#counts.values(), ...others]);
  }
}

function zero(type: string | undefined): TypeCount {
  return {
    type,
    published: 0,
    sent: 0,
    delivered: 0,
    dropped: {},
    refused: {},
  };
}
