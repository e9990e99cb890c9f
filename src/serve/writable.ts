/**
 * All reads of an actor share the parts of its snapshots. These copies let a program change what `Object.freeze` doesn't
 * protect, such as a date or a list in a map, without changing later reads.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { isObject, put } from "../wire/patch.ts";
import { classOf } from "../wire/values/classes.ts";
import { bytesOf, hasPlainPrototype } from "../wire/values/encode.ts";
import { catchPromises, isContainer, jsonOf, PLAIN, sealed } from "./json.ts";
import {
  type Collection,
  isBytes,
  isUnfreezable,
  lentCollection,
  running,
  type Watcher,
} from "./read_only.ts";

const copies = new WeakMap<object, object>();

/** Returns one copy for each read, so that its cost doesn't grow with the number of subscribers. */
export function writable<Snapshot extends object>(
  snapshot: Snapshot,
): Snapshot {
  const copy = copies.get(snapshot) ?? lazyCopy(snapshot);
  if (copy !== snapshot) copies.set(snapshot, copy);
  return copy as Snapshot;
}

/**
 * What a view changes shows in its own result, and nowhere else. Most views change nothing and can share their JSON, so a
 * view runs on its own copy only after it has tried to change a shared part, or has failed, as `structuredClone` does for a
 * proxy. The result may have been converted to JSON.
 */
export function runView<Snapshot extends object, Result>(
  snapshot: Snapshot,
  view: (snapshot: Snapshot) => Result,
): Result {
  const run = running.watcher = new Run();
  try {
    const result = view(snapshot);
    run.restoreBytes();
    // After the run, the shared parts in the result no longer lead to its copies.
    if (!run.hasWritten) {
      return run.hasCopies ? jsonOf(result) as Result : result;
    }
    catchPromises(result);
  } catch (error) {
    if (Object.values(snapshot).every(isPlain)) throw error;
  } finally {
    running.watcher = undefined;
    run.restoreBytes();
  }
  return view(lazyCopy(snapshot) as Snapshot);
}

/** The contents of shared bytes before any view got them. */
const backups = new WeakMap<object, Uint8Array>();

/** A view gets copies of instances. It gets the shared bytes, whose JSON is known, and those are compared afterwards. */
class Run implements Watcher {
  hasWritten = false;
  #copies: Map<object, object> | undefined;
  #bytes: Set<ArrayBufferView | ArrayBuffer> | undefined;

  get hasCopies(): boolean {
    return this.#copies !== undefined;
  }

  lend(part: object): object {
    if (isBytes(part) && sealed.has(part)) {
      if (!backups.has(part)) backups.set(part, bytesOf(part).slice());
      (this.#bytes ??= new Set()).add(part);
      return part;
    }
    const own = this.#copies ??= new Map();
    if (!own.has(part)) {
      own.set(
        part,
        isUnfreezable(part) ? copyOf(part) : lentCollection(part as Collection),
      );
    }
    return own.get(part);
  }

  restoreBytes(): void {
    this.#bytes?.forEach((part) => {
      const bytes = bytesOf(part), backup = backups.get(part)!;
      if (Buffer.compare(bytes, backup) === 0) return;
      bytes.set(backup);
      this.hasWritten = true;
    });
    this.#bytes = undefined;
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
  if (Array.isArray(value) || hasPlainPrototype(value)) {
    const copy = Array.isArray(value)
      ? value.map((item) => copyOf(item, isReadOnly))
      : recordOf(value, isReadOnly);
    return isReadOnly ? Object.freeze(copy) : copy;
  }
  const codec = classOf(value)?.codec;
  const instance = codec?.decode(copyOf(codec.encode(value)));
  if (value instanceof Error) return errorLike(value, instance);
  if (codec) return instance;
  if (value instanceof Map) return new Map(copyOf([...value]) as []);
  if (value instanceof Set) return new Set(copyOf([...value]) as []);
  if (value instanceof Date) return new Date(value.getTime());
  // Unlike `structuredClone`, this keeps a Buffer a Buffer.
  if (value instanceof Uint8Array) {
    return Uint8Array.prototype.slice.call(value);
  }
  return isBytes(value) || value instanceof RegExp
    ? structuredClone(value)
    : value;
}

/** `decoded` is the copy from a registered class, which may lack the stack and the cause. */
function errorLike(error: Error, decoded: object | undefined): object {
  const copy = decoded ??
    Object.setPrototypeOf(new Error(), Object.getPrototypeOf(error));
  for (const key of Object.getOwnPropertyNames(error)) {
    if (decoded && key !== "stack" && key !== "cause") continue;
    Reflect.defineProperty(copy, key, {
      value: copyOf(Reflect.get(error, key)),
      enumerable: Object.getOwnPropertyDescriptor(error, key)!.enumerable!,
      writable: true,
      configurable: true,
    });
  }
  return copy;
}

function recordOf(record: object, isReadOnly: boolean): object {
  const copy: Record<string, unknown> = { ...record };
  for (const key of Object.keys(copy)) {
    // The key exists already, so this also works for `__proto__`.
    if (isObject(copy[key])) copy[key] = copyOf(copy[key], isReadOnly);
  }
  return copy;
}
