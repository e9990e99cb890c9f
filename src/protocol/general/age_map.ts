/**
 * A map that finds its oldest entry in constant time. A new iterator of a `Map` skips every entry deleted since the map
 * last grew, which takes 200 µs in a queue of 100,000.
 *
 * @module
 */

/** Values by key, oldest first. */
export class AgeMap<Value> {
  readonly #entries = new Map<string, Value>();
  #order: Iterator<[string, Value], undefined> | undefined;
  #oldest: readonly [string, Value] | undefined;
  /** Entries set since the iterator last moved. */
  #sets = 0;
  readonly #sizeMax: number;

  /** @param sizeMax Beyond this size, `set` removes the oldest entry. */
  constructor(sizeMax: number = Infinity) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: string): Value | undefined {
    return this.#entries.get(key);
  }

  /** Sets a value and makes it the newest. */
  set(key: string, value: Value): void {
    this.delete(key);
    this.#entries.set(key, value);
    // An iterator that doesn't move retains every table that the map has replaced.
    if (++this.#sets > this.size) this.#order = this.#oldest = undefined;
    if (this.size > this.#sizeMax) this.delete(this.oldest()![0]);
  }

  delete(key: string): boolean {
    if (this.#oldest?.[0] === key) this.#oldest = undefined;
    return this.#entries.delete(key);
  }

  oldest(): readonly [key: string, value: Value] | undefined {
    if (this.#oldest || this.size === 0) return this.#oldest;
    this.#sets = 0;
    this.#oldest = this.#order?.next().value;
    if (this.#oldest) return this.#oldest;
    // An iterator that has reached the end stays there.
    this.#order = this.#entries.entries();
    return this.#oldest = this.#order.next().value;
  }

  entries(): Iterable<readonly [key: string, value: Value]> {
    return this.#entries.entries();
  }

  values(): Iterable<Value> {
    return this.#entries.values();
  }
}
