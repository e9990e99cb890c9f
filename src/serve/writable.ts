/**
 * All reads of an actor share the parts of its snapshots. These copies let a program change what `Object.freeze` doesn't
 * protect, such as a date or a list in a map, without changing later reads.
 *
 * @module
 */
import { isObject, put } from "../wire/patch.ts";
import { classOf } from "../wire/values/classes.ts";
import { isContainer, PLAIN, sealed } from "./json.ts";

const copies = new WeakMap<object, object>();

/** Returns one copy for each read, so that its cost doesn't grow with the number of subscribers. */
export function writable<Snapshot extends object>(
  snapshot: Snapshot,
): Snapshot {
  const copy = copies.get(snapshot) ?? lazyCopy(snapshot);
  if (copy !== snapshot) copies.set(snapshot, copy);
  return copy as Snapshot;
}

/** Most views change nothing and can share their JSON, so a view gets its own copy only after it has failed without one. */
export function runView<Snapshot extends object, Viewer>(
  view: { snapshot(snapshot: Snapshot, viewer: Viewer): unknown },
  snapshot: Snapshot,
  viewer: Viewer,
): unknown {
  try {
    return view.snapshot(snapshot, viewer);
  } catch (error) {
    const copy = error instanceof TypeError ? lazyCopy(snapshot) : snapshot;
    if (copy === snapshot) throw error;
    return view.snapshot(copy as Snapshot, viewer);
  }
}

function isPlain(value: unknown): boolean {
  return !isObject(value) || sealed.get(value) === PLAIN;
}

/** Copies each field of a snapshot, and of its context, when it is first read. */
function lazyCopy(record: object): object {
  if (Object.values(record).every(isPlain)) return record;
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(
    record,
  );
  for (const [key, part] of Object.entries(record)) {
    if (isPlain(part)) continue;
    const isLazy = key === "context" && isContainer(part) &&
      !Array.isArray(part);
    let copy: unknown;
    const get = (): unknown =>
      copy ??= isLazy ? lazyCopy(part) : copyOf(part, true);
    put(fields, key, { get, enumerable: true });
  }
  return Object.freeze(Object.create(Object.getPrototypeOf(record), fields));
}

/** Records and lists are read-only unless they are inside a map, a set or an instance. */
export function copyOf(value: unknown, isReadOnly = false): unknown {
  if (!isObject(value) || isReadOnly && isPlain(value)) return value;
  if (isContainer(value as unknown)) {
    const copy = Array.isArray(value)
      ? value.map((item) => copyOf(item, isReadOnly))
      : recordOf(value, isReadOnly);
    return isReadOnly ? Object.freeze(copy) : copy;
  }
  const codec = classOf(value)?.codec;
  if (codec) return codec.decode(copyOf(codec.encode(value)));
  if (value instanceof Map) return new Map(copyOf([...value]) as []);
  if (value instanceof Set) return new Set(copyOf([...value]) as []);
  if (value instanceof Date) return new Date(value.getTime());
  // Unlike `structuredClone`, this keeps a Buffer a Buffer.
  if (value instanceof Uint8Array) {
    return Uint8Array.prototype.slice.call(value);
  }
  const isCloned = ArrayBuffer.isView(value) || value instanceof ArrayBuffer ||
    value instanceof RegExp;
  return isCloned ? structuredClone(value) : value;
}

function recordOf(record: object, isReadOnly: boolean): object {
  const copy: Record<string, unknown> = { ...record };
  for (const key of Object.keys(copy)) {
    // The key exists already, so this also works for `__proto__`.
    if (isObject(copy[key])) copy[key] = copyOf(copy[key], isReadOnly);
  }
  return copy;
}
