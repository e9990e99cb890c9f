/**
 * Lets a snapshot that has arrived whole keep the unchanged parts of the one before it, as a patch would.
 *
 * @module
 */
import { isObject } from "../wire/patch.ts";

const text = JSON.stringify;

/** Returns a value like `after` that shares with `before` what they have in common. */
export function shared<Value>(before: unknown, after: Value): Value {
  if (before === after || !isObject(before) || !isObject(after)) return after;
  if (text(before) === text(after)) return before as Value;
  if (Array.isArray(after)) {
    return Array.isArray(before) ? sharedItems(before, after) as Value : after;
  }
  const old = new Map(Object.entries(before));
  return Object.fromEntries(
    Object.entries(after).map((
      [key, part],
    ) => [key, shared(old.get(key), part)]),
  ) as Value;
}

/** An item may have another place now. */
function sharedItems(
  before: readonly unknown[],
  after: readonly unknown[],
): unknown[] {
  const texts = before.map((item) => text(item));
  const places = new Map(texts.map((item, at) => [item, at]));
  return after.map((item, at) => {
    const own = text(item),
      from = texts[at] === own ? at : places.get(own) ?? at;
    return shared(before[from], item);
  });
}
