/**
 * A set of values for each key. A key goes with its last value.
 *
 * @module
 */

const empty: ReadonlySet<never> = new Set();

export class SetMap<Value> {
  readonly #sets = new Map<string, Set<Value>>();

  /** The number of keys. */
  get size(): number {
    return this.#sets.size;
  }

  get(key: string): ReadonlySet<Value> {
    return this.#sets.get(key) ?? empty;
  }

  add(key: string, value: Value): void {
    this.#sets.set(key, (this.#sets.get(key) ?? new Set<Value>()).add(value));
  }

  delete(key: string, value: Value): void {
    const values = this.#sets.get(key);
    values?.delete(value);
    if (values?.size === 0) this.#sets.delete(key);
  }
}
