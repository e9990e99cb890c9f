/**
 * Repeats a step that has made a `NaN` on copies of its context and event, to find out whether a missing field is the cause.
 *
 * A copy notes the reads that reach its prototype. Unlike a proxy, it can be passed to `structuredClone`.
 *
 * @module
 */
import { isObject } from "../wire/patch.ts";
import { hasPlainPrototype } from "../wire/values/encode.ts";
import { previewReply } from "../xstate/reply_hooks.ts";
import { withoutReply } from "../xstate/requests.ts";
import { newStandIn } from "./stand_in.ts";

/** Limit of the missing fields that are tried one by one, and named in an error. */
const SUSPECTS_MAX = 8;

/** Libraries read these of any object. */
const probed = /^(then|toJSON|_+\w+|@@.*)$/;

/** A step that can be repeated without effects. */
export interface Repeatable {
  readonly context: unknown;
  readonly event: object;
  /** What the objects were before the step, which may have changed them in place. */
  readonly former?: ReadonlyMap<unknown, object>;
  /** The fields that new actors have, and this one lacks. The step may read them from a copy of its own, which notes nothing. */
  readonly lacking?: readonly string[];
  /** Returns the next context. It adds the events and inputs that it passes on to `run.sent`. */
  take(context: unknown, event: object, run: WatchedRun): unknown;
}

/**
 * Returns the missing fields that explain a step's `NaN`, such as `event.cents`. `written` has the field that holds the
 * `NaN`, if that was missing.
 *
 * Reading an optional field doesn't count if the `NaN` stays with that field, and the same reads give none with other
 * numbers. That holds for `0 / 0`, but arithmetic on `undefined` gives `NaN` with any numbers.
 */
export function missingCauses(
  step: Repeatable,
  written: readonly string[],
): readonly string[] {
  const first = new WatchedRun(step);
  const read = first.makesNaN() ? first.missing : [];
  const seen = [...written, ...read];
  const suspects = [...new Set([...seen, ...step.lacking ?? []])];
  if (suspects.length === 0) return [];
  const staysWith = (supplied: readonly string[]): boolean =>
    new WatchedRun(step, supplied).makesNaN();
  const goesWithOtherNumbers = (): boolean => {
    const varied = new WatchedRun(step, [], true);
    return !varied.makesNaN() &&
      [...read].every((path) => varied.missing.has(path));
  };
  if (staysWith(suspects) && (seen.length === 0 || goesWithOtherNumbers())) {
    return [];
  }
  const named = suspects.slice(0, SUSPECTS_MAX);
  const cause = named.find((path) => !staysWith([path]));
  return cause === undefined ? named : [cause];
}

export class WatchedRun {
  /** The paths of the missing fields that were read. */
  readonly missing = new Set<string>();
  readonly sent: unknown[] = [];
  readonly #step: Repeatable;
  /** The missing fields that it adds. As `null`, one counts as 0, but takes the same branches as an optional field that is absent. */
  readonly #supplied: readonly string[];
  /** Whether it changes each number, and lengthens each list, before the step. */
  #varies: boolean;
  readonly #traps = new WeakSet<object>();
  /** The items of a list share a prototype, and so their shape, which makes copying far faster. */
  readonly #trapsByPath = new Map<string, object>();
  /** How often the latest copy has `NaN` at each path. */
  #nans = new Map<string, number>();

  constructor(
    step: Repeatable,
    supplied: readonly string[] = [],
    varies = false,
  ) {
    this.#step = step;
    this.#supplied = supplied;
    this.#varies = varies;
  }

  /** Takes the step. One that throws on the copies can't disprove the `NaN` of the real step. */
  makesNaN(): boolean {
    const step = this.#step;
    try {
      // On most ways between nodes, a field of an event that is `undefined` gets lost.
      const fields = Object.entries(withoutReply(step.event))
        .filter(([, value]) => value !== undefined);
      const event = this.watch(Object.fromEntries(fields), "event") as object;
      if (!Object.hasOwn(event, "reply")) {
        const value = "reply" in step.event ? previewReply : undefined;
        Object.defineProperty(event, "reply", { value });
      }
      const context = this.watch(step.context), before = this.#nans;
      this.#varies = false;
      this.watch(step.take(context, event, this));
      const isNew = this.#nans.entries()
        .some(([path, count]) => count > (before.get(path) ?? 0));
      this.watch(this.sent);
      return isNew || this.#nans.size > 0;
    } catch {
      return true;
    }
  }

  /** Returns a deep copy that notes the reads of missing fields. */
  watch(whole: unknown, root = "context"): unknown {
    const copies = new Map<object, unknown>(), nans = this.#nans = new Map();
    const visit = (value: unknown, path: string): unknown => {
      if (Number.isNaN(value)) nans.set(path, (nans.get(path) ?? 0) + 1);
      if (typeof value === "number" && this.#varies) {
        return Number.isFinite(value) ? value + 1 : 1;
      }
      if (!isObject(value)) return value;
      if (copies.has(value)) return copies.get(value);
      const source = this.#step.former?.get(value) ?? value;
      const keep = <Copy>(copy: Copy): Copy => (copies.set(value, copy), copy);
      const items = `${path}[]`;
      if (Array.isArray(source)) {
        const copy = keep<unknown[]>([]);
        for (const item of source) copy.push(visit(item, items));
        if (this.#varies) copy.push(newStandIn());
        return copy;
      }
      if (source instanceof Map) {
        const copy = keep(new Map());
        source.forEach((item, key) => copy.set(key, visit(item, items)));
        return copy;
      }
      if (source instanceof Set) return keep(new Set(source));
      const prototype = Object.getPrototypeOf(source);
      const isPlain = hasPlainPrototype(source) || this.#traps.has(prototype);
      const opaque = isPlain ? undefined : opaqueCopy(source);
      if (opaque) return keep(opaque);
      const copy = keep({});
      const fields = Object.entries(withoutReply(source));
      for (
        const [key, part] of [...this.#suppliedAt(path, source), ...fields]
      ) {
        const value = visit(part, `${path}.${key}`);
        const field = { writable: true, enumerable: true, configurable: true };
        Object.defineProperty(copy, key, { value, ...field });
      }
      return Object.setPrototypeOf(
        copy,
        isPlain ? this.#trap(path) : prototype,
      );
    };
    return visit(whole, root);
  }

  #suppliedAt(path: string, owner: object): [string, unknown][] {
    return this.#supplied.flatMap((field): [string, unknown][] => {
      const key = field.slice(field.lastIndexOf(".") + 1);
      if (field !== `${path}.${key}` || Object.hasOwn(owner, key)) return [];
      return [[key, this.#step.lacking?.includes(field) ? 1 : null]];
    });
  }

  #trap(path: string): object {
    const known = this.#trapsByPath.get(path);
    if (known) return known;
    const note = (key: string | symbol): void => {
      if (typeof key === "symbol" || key in {} || probed.test(key)) return;
      this.missing.add(`${path}.${key}`);
    };
    // With its own `constructor`, libraries such as Immer take a copy for a plain object.
    const plain = Object.defineProperty({}, "constructor", { value: Object });
    const trap = new Proxy(plain, {
      get: (...given) => (note(given[1]), Reflect.get(...given)),
      has: (...given) => (note(given[1]), Reflect.has(...given)),
    });
    this.#traps.add(trap);
    this.#trapsByPath.set(path, trap);
    return trap;
  }
}

/** Stands for an instance whose fields can't be copied one by one. Undefined for that of an ordinary class. */
function opaqueCopy(value: object): object | undefined {
  if (value instanceof Date) return new Date(value);
  if (ArrayBuffer.isView(value) && "length" in value) {
    return Uint8Array.prototype.slice.call(value);
  }
  if (Symbol.toStringTag in value || value instanceof RegExp) return value;
  // An actor must not get an event twice.
  return "send" in value ? muted(value) : undefined;
}

export function muted<Actor extends object>(actor: Actor): Actor {
  return Object.create(actor, { send: { value: previewReply } });
}
