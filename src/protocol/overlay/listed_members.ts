/**
 * The members that a client knows from its node's acks. A list that doesn't fit into one ack continues in the next, and
 * then begins again.
 *
 * @module
 */

/** Whole cycles without a name until it is forgotten. One cycle skips a name if another leaves meanwhile. */
const missedCyclesMax = 2;

export class ListedMembers {
  /** The cycle in which each client was last listed. */
  readonly #cycles = new Map<string, number>();
  #cycle = 0;
  /** The names in the latest ack, the node's first. */
  #latest: readonly string[] = [];

  /** The node comes first. */
  get names(): readonly string[] {
    return [...this.#latest.slice(0, 1), ...this.#cycles.keys()];
  }

  note(rows: readonly { readonly name: string }[]): void {
    const names = rows.map(({ name }) => name), before = new Set(this.#latest);
    // A part of a list would begin elsewhere, and have a name that the last part lacked.
    const isWhole = names[1] === this.#latest[1] ||
      names.every((name) => before.has(name));
    if (isWhole) this.#cycles.clear();
    this.#latest = names;
    for (const name of names.slice(1)) {
      if (this.#cycles.get(name) === this.#cycle) this.#endCycle();
      this.#cycles.set(name, this.#cycle);
    }
  }

  #endCycle(): void {
    for (const [name, cycle] of this.#cycles) {
      if (this.#cycle - cycle >= missedCyclesMax) this.#cycles.delete(name);
    }
    this.#cycle++;
  }
}
