/**
 * Copies a snapshot for a dry run, so that no guard or `assign` can change an actor through it.
 *
 * Data is copied, and so are the snapshots of the actors that it refers to. A function may change what it has captured, and
 * private fields can't be read. So these and all other members of actors get stand-ins, which throw when they are used.
 *
 * @module
 */
import { classOf } from "../../wire/values/classes.ts";
import { SendTarget } from "../../xstate/accessors.ts";
import { fieldOf } from "./differences.ts";
import { isLogic } from "./json_value.ts";

/** Most fields and entries of a copy, since making it blocks the node. 1,000 bytes count as one. */
const valuesMax = 20_000;

/** The other fields of a machine's snapshot are XState's, and no step changes them. */
const snapshotData: readonly PropertyKey[] = ["context", "children", "output"];

/** The fields by which XState and handlers recognise an actor. */
const actorFields = ["id", "sessionId", "systemId", "src"];

type Visit = (value: unknown) => unknown;

export class DryCopy {
  /** Why the dry run says nothing about the real step. It stands even if the program catches the error. */
  obstacle: string | undefined;
  /** The names of the fields whose values have lost their identity; with `[]` if their members or keys have. */
  readonly replaced = new Set<string>();
  /** By original. */
  readonly #copies = new Map<object, object>();
  /** By copy. */
  readonly #originals = new Map<object, object>();
  #valuesLeft = valuesMax;

  /** @throws If the value is too large. */
  readonly of = <Value>(value: Value): Value => {
    if (isObject(value) && isBytes(value)) {
      this.#valuesLeft -= (Object(value).buffer ?? value).byteLength / 1_000;
    }
    // Listing the keys of a huge array would take long, too.
    if (this.#valuesLeft-- < (Array.isArray(value) ? value.length : 0)) {
      this.#refuse("The context is too large to copy");
    }
    if (!isObject(value)) return value;
    return (this.#copies.get(value) ?? this.#copy(value)) as Value;
  };

  /** Puts the originals in place of the copies that haven't changed, since differences are found by identity. */
  restored(whole: unknown): unknown {
    const results = new Map<object, object>();
    const visit: Visit = (value) => {
      if (!isObject(value)) return value;
      if (results.has(value)) return results.get(value);
      const original = this.#originals.get(value);
      if (!isData(value)) return original ?? value;
      results.set(value, original ?? value);
      const rebuilt = filled(emptyLike(value), value, visit);
      if (!original || !isSame(rebuilt, original)) results.set(value, rebuilt);
      return results.get(value);
    };
    return visit(whole);
  }

  #copy(value: object): object {
    const keep = (copy: object): object => {
      this.#copies.set(value, copy);
      this.#originals.set(copy, value);
      return copy;
    };
    if (isConstant(value)) return value;
    if (typeof value === "function") {
      const apply = (): never => this.#use(value.name || "a function");
      const get = (_: object, key: PropertyKey): unknown =>
        Object.prototype.propertyIsEnumerable.call(value, key)
          ? apply()
          : Reflect.get(value, key);
      const traps = { apply, construct: apply, get, set: apply };
      return keep(new Proxy(value, traps));
    }
    if (isActor(value)) return keep(this.#actor(value));
    const codec = classOf(value)?.codec;
    const decoded = codec?.decode(this.of(codec.encode(value)));
    // A codec may look its instances up.
    if (decoded && decoded !== value) return keep(decoded);
    const isWhole = isData(value);
    const copy = keep(isWhole ? emptyLike(value) : this.#standIn(value));
    filled(copy, value, this.of);
    if (!Array.isArray(copy)) this.#noteReplaced(copy);
    // A frozen constant keeps its identity, so that a guard can compare it.
    const isShared = isWhole && !slotsOf(value) && Object.isFrozen(value) &&
      isSame(copy, value);
    return isShared ? keep(value) : copy;
  }

  #noteReplaced(copy: object): void {
    const isCopy = (it: unknown): boolean =>
      isObject(it) && (this.#originals.get(it) ?? it) !== it;
    for (const key of keysOf(copy)) {
      const field = fieldOf(copy, key);
      if (typeof key !== "string" || !isCopy(field)) continue;
      this.replaced.add(key);
      const members = field instanceof Map || field instanceof Set
        ? [...field.keys()]
        : Array.isArray(field)
        ? field
        : [];
      if (members.some(isCopy)) this.replaced.add(`${key}[]`);
    }
  }

  #actor(actor: { readonly send: unknown }): object {
    const fields = actorFields.filter((key) => key in actor)
      .map((key) => [key, { value: Reflect.get(actor, key) }]);
    const { getSnapshot } = Object(actor);
    return Object.defineProperties(this.#standIn(actor), {
      ...Object.fromEntries(fields),
      logic: { value: undefined },
      send: { value: () => this.#use("send of an actor") },
      ...getSnapshot &&
        { getSnapshot: { value: () => this.of(getSnapshot.call(actor)) } },
    });
  }

  /** An instance of the same class, whose inherited members can't be read. */
  #standIn(value: object): object {
    const prototype = Object.create(Object.getPrototypeOf(value));
    const get = (_: object, key: string | symbol): unknown =>
      key === "constructor" || !(key in value)
        ? prototype[key]
        : this.#use(`${prototype.constructor?.name}.${String(key)}`);
    return Object.create(new Proxy(prototype, { get }));
  }

  #use(name: string): never {
    this.#refuse(`The step uses ${name}, which a dry run can't copy`);
  }

  #refuse(reason: string): never {
    throw new Error(this.obstacle ??= reason);
  }
}

function isObject(value: unknown): value is object {
  return Object(value) === value;
}

function isConstant(value: object): boolean {
  const tag = Object.prototype.toString.call(value);
  return isLogic(value) || /^\[object (Temporal|Intl)\./.test(tag);
}

function isActor(value: object): value is { readonly send: unknown } {
  return "send" in value &&
    ("sessionId" in value || value instanceof SendTarget);
}

/** Whether a class and its ancestors have no private fields, by prototype. */
const openClasses = new WeakMap<object, boolean>();

/** Whether `emptyLike` and `filled` make a complete copy. */
function isData(value: object): boolean {
  if (typeof value === "function" || isLogic(value)) return false;
  if (value instanceof URL) return true;
  // A clone would share its memory.
  if (isBytes(value) && String(Object(value).buffer).includes("Shared")) {
    return false;
  }
  return isOpen(Object.getPrototypeOf(value)) && !isActor(value) &&
    (!(Symbol.toStringTag in value) || value instanceof Map ||
      !!slotsOf(value));
}

function isOpen(prototype: object | null): boolean {
  if (!prototype) return true;
  if (!openClasses.has(prototype)) {
    const source = String(fieldOf(prototype, "constructor"));
    const isOwnOpen = !/\.#[\w$]/.test(source);
    openClasses.set(
      prototype,
      isOwnOpen && isOpen(Object.getPrototypeOf(prototype)),
    );
  }
  return openClasses.get(prototype)!;
}

/** What a built-in object holds besides its fields; undefined for others. Bytes aren't compared, since viewers see none. */
function slotsOf(value: object): Iterable<unknown> | undefined {
  if (value instanceof Map) return [...value].flat();
  if (value instanceof Set) return value;
  if (value instanceof Date) return [value.getTime()];
  if (value instanceof URL || value instanceof RegExp) return [String(value)];
  return isBytes(value) ? [] : undefined;
}

function isBytes(value: object): boolean {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
}

/** An object of the same class, without fields and entries. */
function emptyLike(value: object): object {
  // Unlike its own `slice`, this also copies a Buffer.
  if (value instanceof Uint8Array) {
    return Uint8Array.prototype.slice.call(value);
  }
  if (value instanceof URL) return new URL(value);
  const empty = Array.isArray(value)
    ? []
    : value instanceof Map
    ? new Map()
    : value instanceof Set
    ? new Set()
    : slotsOf(value)
    ? structuredClone(value)
    : {};
  return Object.setPrototypeOf(empty, Object.getPrototypeOf(value));
}

/** A runtime may keep the state of a URL in fields, which `emptyLike` has set already. */
function keysOf(value: object): readonly PropertyKey[] {
  return isBytes(value) || value instanceof URL ? [] : Reflect.ownKeys(value);
}

/** Gives `copy` the visited entries and fields of `value`. It calls no getter, and no method of a subclass. */
function filled(copy: object, value: object, visit: Visit): object {
  if (value instanceof Map && isData(value)) {
    for (const [key, part] of value) {
      Map.prototype.set.call(copy, visit(key), visit(part));
    }
  } else if (value instanceof Set && isData(value)) {
    for (const part of value) Set.prototype.add.call(copy, visit(part));
  }
  const machine = fieldOf(value, "machine");
  const isSnapshot = "matches" in value && isObject(machine) &&
    isLogic(machine);
  for (const key of keysOf(value)) {
    const field: Record<string, unknown> = {
      ...Object.getOwnPropertyDescriptor(value, key),
    };
    if (!isSnapshot || snapshotData.includes(key)) {
      for (const part of "value" in field ? ["value"] : ["get", "set"]) {
        field[part] = visit(field[part]);
      }
    }
    Object.defineProperty(copy, key, field);
  }
  return Object.isExtensible(value) ? copy : Object.preventExtensions(copy);
}

/** Compares the fields and entries by identity. */
function isSame(a: object, b: object): boolean {
  const [left, right] = [a, b].map((value) => [
    ...slotsOf(value) ?? [],
    ...keysOf(value).flatMap((key) => {
      const field = Object.getOwnPropertyDescriptor(value, key)!;
      return [key, field.get ?? field.set ?? field.value];
    }),
  ]);
  return left!.length === right!.length &&
    left!.every((part, at) => Object.is(part, right![at]));
}
