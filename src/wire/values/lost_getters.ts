/**
 * What arrives of an unregistered instance whose class has getters. Its public fields are there, and each getter throws,
 * since `undefined` would pass for a value. The same stands for an object whose large fields a node has freed.
 *
 * @module
 */
import { registerClass } from "./classes.ts";

/**
 * The path of the instance in the value that has lost it, and the names of its getters. With `why`, they were data, and
 * without names, the whole value was freed.
 */
type Lost = readonly [path: string, names: readonly string[], why?: string];

const NO_GETTERS =
  "it is a getter of a class that can't be sent. Use a plain object, or registerClass()";

const LOST = "rookery.lost";

/** Unlike a plain object, it keeps its getters when it is copied, sent on or stored. */
export class Incomplete {
  readonly #lost: Lost;

  constructor(fields: object, lost: Lost) {
    const [path, names, why = NO_GETTERS] = this.#lost = lost;
    Object.defineProperties(this, Object.getOwnPropertyDescriptors(fields));
    for (const name of names) {
      // Copies and JSON leave out a class's getters anyway, but they must not leave out data in silence.
      const get = refusal(`${path}.${name}`, why), enumerable = !!lost[2];
      Object.defineProperty(this, name, { get, enumerable });
    }
    if (names.length > 0) return;
    Object.defineProperty(this, "toJSON", { value: refusal(path, why) });
  }

  static {
    // Strict comparisons in tests would tell it from a plain object by its constructor.
    Reflect.deleteProperty(this.prototype, "constructor");
    registerClass(LOST, this, {
      encode(instance) {
        const lost = instance.#lost, names = new Set(lost[1]);
        const fields = Object.keys(instance).filter((key) => !names.has(key))
          .map((key) => [key, Reflect.get(instance, key)]);
        return { ...Object.fromEntries(fields), [LOST]: lost };
      },
      decode: ({ [LOST]: lost, ...fields }) => new this(fields, lost),
    });
  }

  /** Whether `value` stands for a whole context or output. Its `toJSON` throws the error for any use of that. */
  static isFreed(value: unknown): value is Incomplete {
    return value instanceof this && #lost in value &&
      value.#lost[1].length === 0;
  }

  /** Erlang and REST callers get this, unless fields were freed. */
  toJSON(): object {
    return { ...this };
  }
}

function refusal(path: string, why: string): () => never {
  return () => {
    throw new TypeError(`Cannot read ${path}: ${why}`);
  };
}

/** Returns a snapshot for the program, which throws when a context or output is read that was freed as a whole. */
export function withFreedGetters<Snapshot extends object>(
  snapshot: Snapshot,
): Snapshot {
  const { context, output } = snapshot as Record<string, unknown>;
  if (!Incomplete.isFreed(context) && !Incomplete.isFreed(output)) {
    return snapshot;
  }
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(
    snapshot,
  );
  for (const [key, part] of Object.entries({ context, output })) {
    if (!Incomplete.isFreed(part)) continue;
    fields[key] = { get: () => part.toJSON(), enumerable: true };
  }
  return Object.create(Object.getPrototypeOf(snapshot), fields);
}

/** The getters of an instance's class and its superclasses, unless a public field hides them. */
export function gettersOf(instance: object): readonly string[] {
  return gettersIn(Object.getPrototypeOf(instance))
    .filter((name) => !Object.hasOwn(instance, name));
}

const known = new WeakMap<object, readonly string[]>();

function gettersIn(prototype: object | null): readonly string[] {
  if (!prototype) return [];
  let names = known.get(prototype);
  if (names) return names;
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([name, { get }]) => get && name !== "__proto__")
    .map(([name]) => name);
  names = [
    ...new Set([...own, ...gettersIn(Object.getPrototypeOf(prototype))]),
  ];
  known.set(prototype, names);
  return names;
}
