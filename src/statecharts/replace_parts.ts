/**
 * Replaces parts of a value without changing it.
 *
 * @module
 */

/** Deeper values can't be stored anyway. */
const DEPTH_MAX = 500;

/**
 * Passes each object in arrays, plain objects, maps and sets to `replace`, and searches those that it returns unchanged.
 * Copies only what contains a replacement, or with `copiesAll` everything that it searches.
 */
export function replaceParts<Value>(
  value: Value,
  replace: (part: object) => unknown,
  copiesAll = false,
): Value {
  if (typeof value !== "object" || value === null) return value;
  if (!copiesAll && isFlat(value)) return replace(value) as Value;
  const seen = new Map<object, unknown>();
  const visit = (part: unknown, depth: number): unknown => {
    if (typeof part !== "object" || part === null || depth > DEPTH_MAX) {
      return part;
    }
    if (seen.has(part)) return seen.get(part);
    seen.set(part, part);
    let next = replace(part);
    if (next === part) next = search(part, depth + 1);
    if (next !== part) seen.set(part, next);
    return next;
  };
  const list = (items: unknown[], depth: number): unknown[] | undefined => {
    let copy = copiesAll ? [...items] : undefined;
    for (let at = 0; at < items.length; at++) {
      const next = visit(items[at], depth);
      if (!Object.is(next, items[at])) (copy ??= [...items])[at] = next;
    }
    return copy;
  };
  const search = (part: object, depth: number): unknown => {
    if (Array.isArray(part)) return list(part, depth) ?? part;
    const prototype = Object.getPrototypeOf(part);
    if (prototype === Object.prototype || prototype === null) {
      const fields = fieldsOf(part);
      const values = fields && list(fields, depth);
      return values
        ? Object.fromEntries(
          Object.keys(part).map((key, at) => [key, values[at]]),
        )
        : part;
    }
    if (prototype !== Map.prototype && prototype !== Set.prototype) return part;
    const items = list([...part as Iterable<unknown>], depth);
    return items ? new prototype.constructor(items) : part;
  };
  return visit(value, 0) as Value;
}

/** Whether there is nothing to search in it, as in most events and inputs. */
function isFlat(value: object): boolean {
  const fields = Array.isArray(value)
    ? value
    : Object.getPrototypeOf(value) === Object.prototype && fieldsOf(value);
  return !!fields &&
    fields.every((field) => typeof field !== "object" || field === null);
}

/** Returns undefined if a getter throws. The error surfaces later, if the field is stored or read. */
function fieldsOf(record: object): unknown[] | undefined {
  try {
    return Object.values(record);
  } catch {
    return undefined;
  }
}
