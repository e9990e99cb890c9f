/**
 * What arrives of an unregistered instance whose class has getters. Its public fields are there, and each getter throws,
 * since `undefined` would pass for a value. The same stands for an object whose large fields a node has freed.
 *
 * @module
 */
import { registerClass } from "./classes.ts";

/** The path of the instance in the value that has lost it, and the names of its getters. With `why`, they were data. */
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
      const get = (): never => {
        throw new TypeError(`Cannot read ${path}.${name}: ${why}`);
      };
      Object.defineProperty(this, name, { get });
      // JSON leaves out a class's getters anyway, but it must not leave out data in silence.
      if (lost[2]) Reflect.defineProperty(this, "toJSON", { value: get });
    }
  }

  static {
    // Strict comparisons in tests would tell it from a plain object by its constructor.
    Reflect.deleteProperty(this.prototype, "constructor");
    registerClass(LOST, this, {
      encode: (instance) => ({ ...instance, [LOST]: instance.#lost }),
      decode: ({ [LOST]: lost, ...fields }) => new this(fields, lost),
    });
  }

  /** Erlang callers get this, unless fields were freed. */
  toJSON(): object {
    return { ...this };
  }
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
