/**
 * Shallow copies of a context's objects, taken before a step. They show what the step changes in place, and can undo that.
 *
 * @module
 */
import { isPlainObject } from "../wire/etf/term.ts";
import { isObject } from "../wire/patch.ts";
import { REQUEST } from "../xstate/requests.ts";
import type { Pair } from "./nan_fields.ts";

/** Limit of the values that are copied before every step, the outer ones first. */
export const NOTED_MAX = 32;

/** Records with more fields than that. Even counting their fields would slow each step. */
const large = new WeakSet<object>();

/** Unlike `getOwnPropertyDescriptor`, it allocates nothing. */
const lookupGetter: (key: string) => unknown = Reflect.get(
  {},
  "__lookupGetter__",
);

export class ContextNotes {
  /** `was` is the copy. The first is that of the context itself. An object that has several places is copied for each. */
  readonly pairs: Pair[] = [];
  /** How many values it has copied. */
  size = 0;
  /** Whether it has had no room for some object. */
  isPartial = false;

  /** Leaves out the objects that would exceed `room` values. */
  constructor(context: unknown, room: number) {
    this.#add(context, room);
    for (const pair of this.pairs) {
      const { was } = pair;
      if (Array.isArray(was) || was instanceof Map) {
        for (const item of was.values()) this.#add(item, room, pair);
      } else {
        const fields = was as Record<string, unknown>;
        for (const key in fields) this.#add(fields[key], room, pair, key);
      }
    }
  }

  get hasChanges(): boolean {
    return this.pairs.some(isChanged);
  }

  undo(): void {
    for (const { was, is } of this.pairs.filter(isChanged)) {
      if (is instanceof Map) {
        is.clear();
        for (const [key, item] of was as typeof is) is.set(key, item);
        continue;
      }
      const before = was as Record<string, unknown>, object = is as object;
      for (const key in object) {
        if (!(key in before)) Reflect.deleteProperty(object, key);
      }
      for (const key in before) Reflect.set(object, key, before[key]);
      if (Array.isArray(was)) Reflect.set(object, "length", was.length);
    }
  }

  #add(is: unknown, room: number, parent?: Pair, key?: string): void {
    if (!isObject(is)) return;
    for (let up = parent; up; up = up.parent) if (up.is === is) return;
    let size: number;
    if (Array.isArray(is)) size = is.length;
    else if (is instanceof Map) size = is.size;
    else if (!isPlainObject(is) || REQUEST in is) return;
    else if (room === NOTED_MAX && large.has(is)) size = Infinity;
    else if ((size = Object.keys(is).length) > NOTED_MAX) large.add(is);
    if (this.size + size > room) return void (this.isPartial = true);
    // Searching all of a large context for getters would take longer than copying it.
    if (this.size < NOTED_MAX && isPlainObject(is) && hasGetter(is)) return;
    this.size += size;
    try {
      this.pairs.push({ was: copyOf(is), is, parent, key });
    } catch {
      // A getter has thrown. The error surfaces if its field is stored or read.
    }
  }
}

/** A copy would run it at each step, which may be slow. */
function hasGetter(record: object): boolean {
  for (const key in record) {
    if (lookupGetter.call(record, key)) return true;
  }
  return false;
}

function copyOf(part: object): object {
  if (Array.isArray(part)) return part.slice();
  return part instanceof Map ? new Map(part) : { ...part };
}

function isChanged({ was, is }: Pair): boolean {
  const valuesOf = (part: unknown): unknown[] =>
    part instanceof Map ? [...part].flat() : Object.values(part as object);
  const before = valuesOf(was), after = valuesOf(is);
  return before.length !== after.length ||
    before.some((value, at) => !Object.is(value, after[at]));
}
