/**
 * Collections that last long, and whose entries come and go quickly.
 *
 * A `Map` gets a new table every few deletions. Once V8 counts it as old, each of those tables is garbage that only a major
 * collection frees, together with the values that it had. So these replace their `Map` before it grows old.
 *
 * @module
 */

/** A `Map` is replaced after so many deletions, and four more for each entry that has to be copied. */
const DELETIONS_MIN = 32;

const none: ReadonlyMap<never, never> = new Map<never, never>();

/** Unlike a `Map`, it doesn't tell an iterator of later changes: that may miss new entries, and yield deleted ones. */
export class BriefMap<Key, Value> {
  /** Undefined while there are none. */
  #entries: Map<Key, Value> | undefined;
  #deletions = 0;

  get size(): number {
    return this.#entries?.size ?? 0;
  }

  get(key: Key): Value | undefined {
    return this.#entries?.get(key);
  }

  has(key: Key): boolean {
    return this.#entries?.has(key) ?? false;
  }

  set(key: Key, value: Value): void {
    (this.#entries ??= new Map()).set(key, value);
  }

  delete(key: Key): boolean {
    const entries = this.#entries;
    if (!entries?.has(key)) return false;
    if (entries.size === 1) this.clear();
    else entries.delete(key);
    if (++this.#deletions > DELETIONS_MIN + 4 * entries.size) {
      this.#entries = new Map(entries);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#entries = undefined;
    this.#deletions = 0;
  }

  keys(): MapIterator<Key> {
    return (this.#entries ?? none).keys();
  }

  values(): MapIterator<Value> {
    return (this.#entries ?? none).values();
  }

  entries(): MapIterator<[Key, Value]> {
    return (this.#entries ?? none).entries();
  }
}

export class BriefSet<Value> extends BriefMap<Value, Value> {
  add(value: Value): void {
    this.set(value, value);
  }
}
