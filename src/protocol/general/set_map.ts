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

  keys(): MapIterator<string> {
    return this.#sets.keys();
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

  /** Removes and returns all values of a key. */
  take(key: string): ReadonlySet<Value> {
    const values = this.get(key);
    this.#sets.delete(key);
    return values;
  }
}
