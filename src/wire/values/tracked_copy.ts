/**
 * A deep copy of a value that changes, perhaps in place. The next copy is made in one pass, and shares what hasn't changed.
 *
 * @module
 */
import { copied, isObject, put } from "../patch.ts";
import {
  hasPlainPrototype,
  isAddedReply,
  MARK,
  roomAfter,
  TEXT_CHARS_MAX,
} from "./encode.ts";

type Fields = Record<string, unknown>;

/** Keeps the fields of the copied value a second time, as lists, since those are quicker to compare. */
export class TrackedCopy {
  /** JSON. Nobody may change it. */
  readonly value: object;
  /** Undefined for a list. */
  readonly keys: readonly string[] | undefined;
  /** Each is a primitive value, or the copy of an object. */
  readonly parts: readonly unknown[];
  /** About how long its keys and primitive values are as text. */
  readonly chars: number;
  /** The object that it was last made from or compared with. */
  source: unknown;

  constructor(
    value: object,
    keys: readonly string[] | undefined,
    parts: readonly unknown[],
  ) {
    this.value = value;
    this.keys = keys;
    this.parts = parts;
    let chars = 4;
    for (let at = 0; at < parts.length; at++) {
      if (keys) chars += keys[at]!.length + 3;
      if (!isCopy(parts[at])) chars -= roomAfter(parts[at], 0, 0);
    }
    this.chars = chars;
  }
}

/** Undefined if JSON doesn't preserve the value, or if it may be too long to be sent. */
export function trackedCopy(
  value: object,
  before?: TrackedCopy,
): TrackedCopy | undefined {
  return new Copier().part(value, before, 0) as TrackedCopy | undefined;
}

/** Its methods return undefined where {@linkcode trackedCopy} does. */
class Copier {
  #room = TEXT_CHARS_MAX;

  part(value: unknown, old: unknown, depth: number): unknown {
    if (!isObject(value)) {
      // 0 equals -0, which JSON lacks.
      const isKnown = value === old && value !== 0;
      return isKnown || roomAfter(value, this.#room, 0) >= 0
        ? value
        : undefined;
    }
    if (!isCopy(old) || !isOfKind(value, old)) {
      this.#room = roomAfter(value, this.#room, depth);
      return this.#room < 0 ? undefined : firstCopy(value);
    }
    const copy = old.keys
      ? this.#record(value as Fields, old, depth + 1)
      : this.#list(value as unknown[], old, depth + 1);
    if (!copy || (this.#room -= copy.chars) < 0) return undefined;
    copy.source = value;
    return copy;
  }

  #list(
    list: readonly unknown[],
    before: TrackedCopy,
    depth: number,
  ): TrackedCopy | undefined {
    const old = before.parts;
    let parts = list.length === old.length
      ? undefined
      : old.slice(0, list.length);
    let bySource: Map<unknown, TrackedCopy> | undefined;
    for (let at = 0; at < list.length; at++) {
      const item = list[at];
      let known = old[at];
      // An item that has another place now keeps its copy.
      if (isObject(item) && (known as TrackedCopy)?.source !== item) {
        bySource ??= new Map(old.filter(isCopy).map((it) => [it.source, it]));
        known = bySource.get(item) ?? known;
      }
      const part = this.part(item, known, depth);
      if (part === undefined) return undefined;
      if (part !== old[at]) (parts ??= old.slice())[at] = part;
    }
    return parts ? listOf(parts) : before;
  }

  #record(
    record: Fields,
    before: TrackedCopy,
    depth: number,
  ): TrackedCopy | undefined {
    const keys = before.keys!, old = before.parts;
    if (hasOnly(record, keys, old)) return before;
    if (!hasKeys(record, keys)) {
      return this.#withOtherKeys(record, before, depth);
    }
    let parts: unknown[] | undefined, value: object | undefined, at = 0;
    for (const key in record) {
      const part = this.part(record[key], old[at], depth);
      if (part === undefined) return undefined;
      if (part !== old[at]) {
        (parts ??= old.slice())[at] = part;
        put(value ??= copied(before.value), key, valueOf(part));
      }
      at++;
    }
    return parts ? new TrackedCopy(value!, keys, parts) : before;
  }

  #withOtherKeys(
    record: Fields,
    before: TrackedCopy,
    depth: number,
  ): TrackedCopy | undefined {
    const keys = Object.keys(record), parts: unknown[] = [];
    const oldKeys = before.keys!;
    let places: Map<string, number> | undefined, next = 0;
    for (const key of keys) {
      if (isRefused(record, key)) return undefined;
      // Most keys still follow the one that they followed before.
      const at = oldKeys[next] === key
        ? next
        : (places ??= new Map(oldKeys.map((key, at) => [key, at]))).get(key);
      if (at !== undefined) next = at + 1;
      const old = at === undefined ? undefined : before.parts[at];
      const part = this.part(record[key], old, depth);
      if (part === undefined) return undefined;
      parts.push(part);
    }
    return recordOf(keys, parts);
  }
}

/** Takes plain JSON. */
function firstCopy(value: unknown): unknown {
  if (!isObject(value)) return value;
  const copy = Array.isArray(value)
    ? listOf(Array.from(value, firstCopy))
    : recordOf(Object.keys(value), Object.values(value).map(firstCopy));
  copy.source = value;
  return copy;
}

function listOf(parts: readonly unknown[]): TrackedCopy {
  return new TrackedCopy(parts.map(valueOf), undefined, parts);
}

function recordOf(
  keys: readonly string[],
  parts: readonly unknown[],
): TrackedCopy {
  // As `compacted` makes it, so that `copied` is quick.
  const value = Object.fromEntries(
    keys.map((key, at) => [key, valueOf(parts[at])]),
  );
  return new TrackedCopy(value, keys, parts);
}

function isOfKind(value: object, { keys }: TrackedCopy): boolean {
  return keys ? hasPlainPrototype(value) : Array.isArray(value);
}

const isCopy = isObject as (part: unknown) => part is TrackedCopy;

function valueOf(part: unknown): unknown {
  return isCopy(part) ? part.value : part;
}

function isRefused(record: object, key: string): boolean {
  return key === MARK || isAddedReply(record, key);
}

/** Whether the record has just these primitive values. Most have, and `Object.is` tells that without reading a string. */
function hasOnly(
  record: Fields,
  keys: readonly string[],
  values: readonly unknown[],
): boolean {
  let at = 0;
  for (const key in record) {
    if (key !== keys[at] || isAddedReply(record, key)) return false;
    if (!Object.is(record[key], values[at++])) return false;
  }
  return at === keys.length;
}

function hasKeys(record: object, keys: readonly string[]): boolean {
  let at = 0;
  for (const key in record) {
    if (key !== keys[at++] || isRefused(record, key)) return false;
  }
  return at === keys.length;
}
