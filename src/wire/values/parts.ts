/**
 * Finds the objects in a value.
 *
 * @module
 */
import { isObject } from "../patch.ts";
import { lookupGetter } from "./frozen.ts";
import { hasPlainPrototype } from "./plain.ts";

/** The value, and all objects in its lists, records, maps and sets. */
export function objectsIn(value: object): Set<object> {
  const all = new Set([value]);
  for (const object of all) {
    for (const part of partsOf(object)) if (isObject(part)) all.add(part);
  }
  return all;
}

/**
 * The outermost objects that pass `test`, by their position in a depth-first walk. A decoded copy has the same positions.
 * `value` must have no cycle.
 */
export function objectsWhere(
  value: unknown,
  test: (object: object, position: number) => boolean,
): Map<number, object> {
  const found = new Map<number, object>();
  let next = 0;
  const visit = (part: unknown): void => {
    if (!isObject(part)) return;
    const position = next++;
    if (test(part, position)) found.set(position, part);
    else partsOf(part).forEach(visit);
  };
  visit(value);
  return found;
}

/** The path of the first getter of a record in `value`. It calls none. */
export function getterIn(
  value: unknown,
  seen: Set<object> = new Set(),
): (string | number)[] | undefined {
  if (!isObject(value) || seen.has(value)) return undefined;
  seen.add(value);
  const keys = hasPlainPrototype(value) ? Object.keys(value) : [];
  const getter = keys.find(lookupGetter, value);
  if (getter !== undefined) return [getter];
  for (const [at, part] of partsOf(value).entries()) {
    const path = getterIn(part, seen);
    if (path) return [keys[at] ?? at, ...path];
  }
  return undefined;
}

function partsOf(object: object): readonly unknown[] {
  if (object instanceof Map) return [...object].flat();
  if (object instanceof Set) return [...object];
  const isPlain = Array.isArray(object) || hasPlainPrototype(object);
  return isPlain ? Object.values(object) : [];
}
