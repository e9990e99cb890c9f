/**
 * Finds the stored fields that a schema has removed from a context. Most schemas drop unknown fields without an error.
 *
 * @module
 */
import { isObject } from "../wire/patch.ts";
import { isPlainObject } from "../wire/etf/term.ts";

/** Returns the paths of the fields that `before` has and `after` lacks, such as `context.cards[].tags`. */
export function removedFields(before: unknown, after: unknown): string[] {
  const paths = new Set<string>(), seen = new Set<object>();
  const compare = (was: unknown, is: unknown, path: string): void => {
    if (was === is || !isObject(was) || !isObject(is) || seen.has(was)) return;
    seen.add(was);
    if (was instanceof Map && is instanceof Map) {
      for (const [key, each] of was) compare(each, is.get(key), `${path}[]`);
    } else if (isList(was) && isList(is)) {
      const items = [...is];
      [...was].forEach((each, at) => compare(each, items[at], `${path}[]`));
    } else if (isPlainObject(was) && isPlainObject(is)) {
      for (const [key, each] of Object.entries(was)) {
        if (Object.hasOwn(is, key)) compare(each, is[key], `${path}.${key}`);
        else if (each !== undefined) paths.add(`${path}.${key}`);
      }
    }
  };
  compare(before, after, "context");
  return [...paths];
}

function isList(value: object): value is Iterable<unknown> {
  return Array.isArray(value) || value instanceof Set;
}
