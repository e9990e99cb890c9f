/**
 * What the stored copy of an error lacks, and whether a function reads any of that.
 *
 * The function gets the copy itself, since a proxy would fail checks such as `Error.isError`. While the copy is watched, a
 * getter stands in for each field that it lacks, and a proxy for its prototype.
 *
 * @module
 */

/** What one object of a copy lacks. */
export interface Gaps {
  /** The fields that are missing, or have another value. */
  readonly fields: readonly string[];
  /** What an error has lost with its class, such as getters and `constructor`, and its hidden properties. */
  readonly members: readonly string[];
  /** The fields whose objects lack something in turn. */
  readonly within: readonly (readonly [field: string, gaps: Gaps])[];
}

/** Gets what the function has read, such as `response.status`. */
type Report = (path: string) => void;

type Fields = Record<PropertyKey, unknown>;

/** Promises and `JSON.stringify` ask every object for these. */
const PROBES = ["then", "toJSON"];

/** `console.log` asks for this, and then for the class. */
const INSPECT = Symbol.for("nodejs.util.inspect.custom");

/** Compares a decoded value, which has no cycles, with its original. `unknown`: they differ in a way that `Gaps` can't say. */
export function gapsOf(
  copy: unknown,
  original: unknown,
): Gaps | "none" | "unknown" {
  if (Object.is(copy, original)) return "none";
  if (Object(copy) !== copy || Object(original) !== original) return "unknown";
  try {
    return gapsOfObject(copy as Fields, original as Fields);
  } catch {
    // The original is a proxy that refuses to be examined.
    return "unknown";
  }
}

function gapsOfObject(
  copy: Fields,
  original: Fields,
): ReturnType<typeof gapsOf> {
  const fields: string[] = [], within: [string, Gaps][] = [];
  const members = new Set<string>();
  for (const key of Reflect.ownKeys(original)) {
    const gaps = gapsOfField(copy, original, key);
    if (gaps === "none") continue;
    const isField = typeof key === "string" &&
      (key in copy ||
        Object.prototype.propertyIsEnumerable.call(original, key));
    if (!isField) members.add(String(key));
    else if (gaps === "unknown") fields.push(key);
    else within.push([key, gaps]);
  }
  let lost = Object.getPrototypeOf(original);
  if (lost !== Object.getPrototypeOf(copy)) members.add("constructor");
  while (lost && !Object.prototype.isPrototypeOf.call(lost, copy)) {
    for (const key of Reflect.ownKeys(lost)) members.add(String(key));
    lost = Object.getPrototypeOf(lost);
  }
  if (members.size > 0 && !(copy instanceof Error)) return "unknown";
  if (fields.length + members.size + within.length === 0) return "none";
  return { fields, members: [...members], within };
}

function gapsOfField(
  copy: Fields,
  original: Fields,
  key: PropertyKey,
): ReturnType<typeof gapsOf> {
  try {
    return gapsOf(copy[key], original[key]);
  } catch {
    // A getter has thrown.
    return "unknown";
  }
}

/** Watches copies until it is closed, and then leaves them as they were. */
export class GapWatch {
  readonly #undos: (() => void)[] = [];

  /** Without `gaps`, the copy may lack anything but the plain values in its fields. What can't be watched counts as read. */
  add(copy: unknown, gaps: Gaps | undefined, report: Report): void {
    const isWatchable = (gaps !== undefined || copy instanceof Error) &&
      Object.isExtensible(copy);
    if (!isWatchable) return report("");
    const object = copy as Fields;
    const fields = gaps?.fields ??
      Object.getOwnPropertyNames(object)
        .filter((key) => Object(object[key]) === object[key]);
    for (const key of fields) this.#watchField(object, key, report);
    for (const [key, inner] of gaps?.within ?? []) {
      this.add(object[key], inner, (path) => report(`${key}.${path}`));
    }
    if (gaps?.members.length !== 0) this.#watchClass(object, gaps, report);
  }

  close(): void {
    for (const undo of this.#undos.splice(0)) undo();
  }

  #watchField(object: Fields, key: string, report: Report): void {
    const before = Object.getOwnPropertyDescriptor(object, key);
    const value = object[key], enumerable = before?.enumerable ?? true;
    const get = (): unknown => (report(key), value);
    const set = (value: unknown): void => {
      Object.defineProperty(object, key, { value, writable: true });
    };
    const standIn = { get, set, enumerable, configurable: true };
    if (!Reflect.defineProperty(object, key, standIn)) return report(key);
    this.#undos.push(() => {
      // The function may have set the field.
      if (Object.getOwnPropertyDescriptor(object, key)?.get !== get) return;
      if (before) Reflect.defineProperty(object, key, before);
      else Reflect.deleteProperty(object, key);
    });
  }

  #watchClass(error: Fields, gaps: Gaps | undefined, report: Report): void {
    const prototype = Object.getPrototypeOf(error);
    const lacks = (key: PropertyKey): boolean =>
      gaps?.members.includes(String(key)) ??
        (key === "constructor" ||
          typeof key === "string" && !(key in prototype) &&
            !PROBES.includes(key));
    let isPrinting = false;
    // Printing decides nothing, so the console gets a twin that isn't watched.
    const print = (): object => {
      isPrinting = false;
      const twin = Object.setPrototypeOf(new Error(), prototype);
      const fields = Object.getOwnPropertyDescriptors(error);
      return Object.defineProperties(twin, {
        ...fields,
        stack: { value: error.stack },
      });
    };
    const read = (key: PropertyKey): void => {
      if (key === INSPECT) isPrinting = true;
      else if (!isPrinting && lacks(key)) report(String(key));
    };
    const standIn = new Proxy(Object.create(prototype), {
      get(_, key, receiver): unknown {
        read(key);
        return key === INSPECT ? print : Reflect.get(prototype, key, receiver);
      },
      has: (_, key) => key === INSPECT || (read(key), key in prototype),
      // `instanceof` comes by here. A test for a class that the copy has, such as `Error`, tells nothing new.
      getPrototypeOf(): object {
        const isKept = tested !== undefined &&
          isInstance.call(tested, Object.create(prototype));
        if (!isKept) read("constructor");
        return prototype;
      },
    });
    Object.setPrototypeOf(error, standIn);
    this.#undos.push(
      () => Reflect.setPrototypeOf(error, prototype),
      followInstanceof(),
    );
  }
}

const isInstance = Function.prototype[Symbol.hasInstance];

/** The class on the right of the `instanceof` that is being evaluated. Undefined if that isn't known. */
let tested: object | undefined;

/** How many errors need `tested`. */
let followers = 0;

/**
 * A proxy can't tell `instanceof Error`, which most catch blocks have, from a test for a subclass. So `Error` gets a
 * `Symbol.hasInstance` that sets `tested` and changes no answer, unless it is frozen or has one. Returns what removes that.
 */
function followInstanceof(): () => void {
  followers++;
  if (!Object.hasOwn(Error, Symbol.hasInstance)) {
    const hook = { value: hasInstance, configurable: true };
    Reflect.defineProperty(Error, Symbol.hasInstance, hook);
  }
  return () => {
    if (--followers > 0 || Error[Symbol.hasInstance] !== hasInstance) return;
    Reflect.deleteProperty(Error, Symbol.hasInstance);
  };
}

function hasInstance(this: object, value: unknown): boolean {
  const outer = tested;
  tested = this;
  try {
    return isInstance.call(this, value);
  } finally {
    tested = outer;
  }
}
