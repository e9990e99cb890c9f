/**
 * Puts back the fields that a schema has stripped from a stored context. Most schemas drop unknown fields without an error,
 * although another version of the machine needs them.
 *
 * A field that the schema has converted must stay removed, or each load would convert it again. So if the schema has added or
 * changed anything, only the fields that it hasn't read come back.
 *
 * @module
 */
import { isPlainObject } from "../wire/etf/term.ts";
import { replaceParts } from "./replace_parts.ts";

/** `after` is the schema's output for `before`. `rerun` applies the schema to another value. */
export function withStrippedFields(
  before: unknown,
  after: unknown,
  rerun: (value: unknown) => void,
): unknown {
  if (isWithin(after, before)) return before;
  let reads: Reads | undefined;
  const merge = (was: unknown, is: unknown): unknown => {
    if (was === is) return is;
    if (was instanceof Map && is instanceof Map) {
      return new Map(is.keys().map((k) => [k, merge(was.get(k), is.get(k))]));
    }
    if (isList(was) && isList(is)) {
      const items = [...was];
      // The schema may have sorted or filtered the list, and an item must not get the fields of another.
      const merged = [...is].map((item, at) =>
        isWithin(item, items[at], true) ? merge(items[at], item) : item
      );
      return is instanceof Set ? new Set(merged) : merged;
    }
    if (!isPlainObject(was) || !isPlainObject(is)) return is;
    const stripped = Object.entries(was).filter(([key]) =>
      !Object.hasOwn(is, key) &&
      !(reads ??= readsOf(before, rerun)).get(was)?.has(key)
    );
    const kept = Object.keys(is).map((key) => [key, merge(was[key], is[key])]);
    return Object.fromEntries([...kept, ...stripped]);
  };
  return merge(before, after);
}

/** Whether `part` differs from `whole` only by the fields that it lacks, and with `mayAdd` by further ones. */
function isWithin(part: unknown, whole: unknown, mayAdd = false): boolean {
  if (Object.is(part, whole)) return true;
  if (isPlainObject(part) && isPlainObject(whole)) {
    return Object.keys(part).every((key) =>
      Object.hasOwn(whole, key)
        ? isWithin(part[key], whole[key], mayAdd)
        : mayAdd
    );
  }
  if (part instanceof Date && whole instanceof Date) return +part === +whole;
  if (!isList(part) && !(part instanceof Map)) return false;
  if (part.constructor !== Object(whole).constructor) return false;
  const own = [...part], items = [...whole as Iterable<unknown>];
  return own.length === items.length &&
    own.every((item, at) => isWithin(item, items[at], mayAdd));
}

function isList(value: unknown): value is unknown[] | Set<unknown> {
  return Array.isArray(value) || value instanceof Set;
}

/** The names of the fields that were read, by object. */
type Reads = Map<object, Set<PropertyKey>>;

function readsOf(value: unknown, run: (value: unknown) => void): Reads {
  const reads: Reads = new Map();
  const watch = (part: object): object =>
    !isPlainObject(part) ? part : new Proxy(
      { ...part },
      {
        get(copy, key): unknown {
          reads.set(
            part,
            (reads.get(part) ?? new Set<PropertyKey>()).add(key),
          );
          return replaceParts(Reflect.get(copy, key), watch);
        },
      },
    );
  run(replaceParts(value, watch));
  return reads;
}
