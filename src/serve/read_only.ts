/**
 * Guards the shared parts of snapshots where `Object.freeze` isn't enough, and tells the running view's {@linkcode Watcher}
 * what that view does to them.
 *
 * @module
 */
import { isObject } from "../wire/patch.ts";
import { classOf } from "../wire/values/classes.ts";

export interface Watcher {
  /** Set by an attempt to change a part, since the view may catch the error. */
  hasWritten: boolean;
  /** Returns what the view gets for a part that can't be frozen, or for a collection of such parts. */
  lend(part: object): object;
}

export type Collection = Map<unknown, unknown> | Set<unknown>;

/** Views are synchronous, so at most one runs. */
export const running: { watcher: Watcher | undefined } = { watcher: undefined };

export function isBytes(
  value: unknown,
): value is ArrayBufferView | ArrayBuffer {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
}

export function isUnfreezable(value: unknown): value is object {
  return isObject(value) && Object.getPrototypeOf(value) !== Object.prototype &&
    (isBytes(value) || value instanceof Error || value instanceof RegExp ||
      classOf(value) !== undefined);
}

function refuse(what = "change"): never {
  if (running.watcher) running.watcher.hasWritten = true;
  throw new TypeError(
    `Cannot ${what} a part of a snapshot, since all clients share it. Change a copy`,
  );
}

function refusing(methods: readonly string[]): PropertyDescriptorMap {
  return Object.fromEntries(
    methods.map((
      method,
    ) => [method, { value: () => refuse(`call ${method}() on`) }]),
  );
}

/** For a proxy of a frozen object. Without one, non-strict code ignores a failed write. */
export const throwing: ProxyHandler<object> = {
  set: (...given) => Reflect.set(...given) || refuse(),
  deleteProperty: (...given) => Reflect.deleteProperty(...given) || refuse(),
  defineProperty: (...given) => Reflect.defineProperty(...given) || refuse(),
};

/** A prototype, since a state may have thousands of dates, each with 16 setters. */
export const readOnlyDate: object = Object.create(Date.prototype, {
  ...refusing(
    Object.getOwnPropertyNames(Date.prototype).filter((name) =>
      name.startsWith("set")
    ),
  ),
  toJSON: { get: () => Date.prototype.toJSON, set: () => refuse() },
});

const originals = new WeakMap<object, object>();

/**
 * What a collection stores for a part of which views get copies. `structuredClone` bypasses the collection's methods, so it
 * would miss what a view has changed in its copy. It fails for a proxy.
 */
export function uncloneable(part: object): object {
  const proxy = new Proxy(part, {});
  originals.set(proxy, part);
  return proxy;
}

function lent(stored: unknown): unknown {
  const part = originals.get(stored as object) ?? stored;
  return running.watcher && isUnfreezable(part)
    ? running.watcher.lend(part)
    : part;
}

/** The records and lists that have the getters of {@linkcode lendFields}. */
export const lenders: WeakSet<object> = new WeakSet();

/** Puts each field that can't be frozen behind a getter, so that a view pays only for those that it reads. */
export function lendFields(container: object): void {
  if (lenders.has(container)) return;
  lenders.add(container);
  for (const [key, part] of Object.entries(container)) {
    if (isUnfreezable(part)) {
      Object.defineProperty(container, key, { get: () => lent(part) });
    }
  }
}

const readOnly = refusing(["set", "add", "delete", "clear"]);

/** Does for the methods of a collection what {@linkcode lendFields} does for fields. */
function lending(prototype: object): PropertyDescriptorMap {
  const methods: PropertyDescriptorMap = {};
  for (const name of Reflect.ownKeys(prototype)) {
    const method = Object.getOwnPropertyDescriptor(prototype, name)!.value;
    if (typeof method !== "function" || name === "constructor") continue;
    const isLookup = name === "get" || name === "has";
    methods[name] = {
      value(this: Collection, ...given: unknown[]): unknown {
        return isLookup && !isObject(given[0])
          ? lent(method.apply(this, given))
          : method.apply(
            running.watcher?.lend(this) ?? lentCollection(this),
            given,
          );
      },
    };
  }
  return { ...methods, ...readOnly };
}

const lendingMap = lending(Map.prototype), lendingSet = lending(Set.prototype);

/** Immer redefines the methods of a collection that is not frozen. */
export function freezeCollection(
  collection: Collection,
  lends: boolean,
): Collection {
  const methods = collection instanceof Map ? lendingMap : lendingSet;
  return Object.freeze(
    Object.defineProperties(collection, lends ? methods : readOnly),
  );
}

/** A read-only collection of what the running view gets for each part. */
export function lentCollection(shared: Collection): Collection {
  const own = shared instanceof Map
    ? new Map(
      Array.from(
        Map.prototype.entries.call(shared),
        ([key, part]) => [lent(key), lent(part)],
      ),
    )
    : new Set(Array.from(Set.prototype.values.call(shared), lent));
  return freezeCollection(own, false);
}
