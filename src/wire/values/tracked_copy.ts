/**
 * A deep copy of a value that changes, perhaps in place. The next copy is made in one pass, and shares what hasn't changed.
 *
 * @module
 */
import { compacted, copied, isObject, put } from "../patch.ts";
import {
  hasPlainPrototype,
  isAddedReply,
  MARK,
  PLAIN_DEPTH_MAX,
  roomAfter,
  TEXT_CHARS_MAX,
} from "./encode.ts";

type Fields = Record<string, unknown>;

/** It has the fields of its value once more as lists, which are quicker to compare. */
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
  return new Copier().object(value, before, 0);
}

class Copier {
  #room = TEXT_CHARS_MAX;

  object(
    value: object,
    before: TrackedCopy | undefined,
    depth: number,
  ): TrackedCopy | undefined {
    if (depth > PLAIN_DEPTH_MAX) return undefined;
    const copy = Array.isArray(value)
      ? this.#list(value, before?.keys ? undefined : before, depth + 1)
      : hasPlainPrototype(value)
      ? this.#record(value as Fields, before?.keys && before, depth + 1)
      : undefined;
    if (!copy || (this.#room -= copy.chars) < 0) return undefined;
    if (copy.source !== value) copy.source = value;
    return copy;
  }

  #part(value: unknown, old: unknown, depth: number): unknown {
    if (!isObject(value)) {
      const isKnown = value === old && value !== 0;
      return isKnown || roomAfter(value, this.#room, 0) >= 0
        ? value
        : undefined;
    }
    return this.object(value, isCopy(old) ? old : undefined, depth);
  }

  #list(
    list: readonly unknown[],
    before: TrackedCopy | undefined,
    depth: number,
  ): TrackedCopy | undefined {
    const old = before?.parts ?? [];
    let parts = before && list.length === old.length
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
      const part = this.#part(item, known, depth);
      if (part === undefined) return undefined;
      if (part !== old[at]) (parts ??= old.slice())[at] = part;
    }
    return parts
      ? new TrackedCopy(parts.map(valueOf), undefined, parts)
      : before;
  }

  /** Expects the keys that the record had before. */
  #record(
    record: Fields,
    before: TrackedCopy | undefined,
    depth: number,
  ): TrackedCopy | undefined {
    const keys = before?.keys;
    if (!keys || !hasKeys(record, keys)) {
      return this.#otherRecord(record, before, depth);
    }
    const old = before.parts;
    let parts: unknown[] | undefined, value: object | undefined, at = 0;
    for (const key in record) {
      const part = this.#part(record[key], old[at], depth);
      if (part === undefined) return undefined;
      if (part !== old[at]) {
        (parts ??= old.slice())[at] = part;
        put(value ??= copied(before.value), key, valueOf(part));
      }
      at++;
    }
    return parts ? new TrackedCopy(value!, keys, parts) : before;
  }

  #otherRecord(
    record: Fields,
    before: TrackedCopy | undefined,
    depth: number,
  ): TrackedCopy | undefined {
    const keys = Object.keys(record), parts: unknown[] = [];
    if (keys.some((key) => isRefused(record, key))) return undefined;
    const old = before &&
      new Map(before.keys!.map((key, at) => [key, before.parts[at]]));
    const value = compacted(record);
    for (const key of keys) {
      const part = this.#part(value[key], old?.get(key), depth);
      if (part === undefined) return undefined;
      parts.push(part);
      // The key exists already, so this also works for `__proto__`.
      value[key] = valueOf(part);
    }
    return new TrackedCopy(value, keys, parts);
  }
}

const isCopy = isObject as (part: unknown) => part is TrackedCopy;

function valueOf(part: unknown): unknown {
  return isCopy(part) ? part.value : part;
}

function isRefused(record: object, key: string): boolean {
  return key === MARK || isAddedReply(record, key);
}

function hasKeys(record: object, keys: readonly string[]): boolean {
  let at = 0;
  for (const key in record) {
    if (key !== keys[at++] || isRefused(record, key)) return false;
  }
  return at === keys.length;
}
