/**
 * Random values and random changes of them, with the keys that JSON and prototypes make awkward.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any

/** Returns a whole number from 0 to below the argument. */
export type Random = (below: number) => number;
export function randomOf(seed: number): Random {
  return (below) => {
    let mixed = seed = seed + 0x6d2b79f5 | 0;
    mixed = Math.imul(mixed ^ mixed >>> 15, mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ mixed >>> 7, mixed | 61);
    return Math.floor(((mixed ^ mixed >>> 14) >>> 0) / 2 ** 32 * below);
  };
}

export const text = JSON.stringify;
export const isObject = (value: any) =>
  typeof value === "object" && value !== null;
const isRecord = (value: any) =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;
const KEYS = [
  "a",
  "b",
  "c",
  "0",
  "7",
  "",
  "length",
  "constructor",
  "toString",
  "__proto__",
  "$",
  'é\n"',
];
const put = (into: any, key: string, value: unknown) =>
  Object.defineProperty(into, key, {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });

export function anyValue(
  random: Random,
  depth: number,
  isExotic: boolean,
): any {
  const kind = random(depth > 0 ? 8 : 5),
    some = () => anyValue(random, depth - 1, isExotic);
  if (kind === 0 && isExotic) {
    return [undefined, new Date(random(99)), new Set([random(3)])][random(3)];
  }
  if (kind < 5) {
    return [
      null,
      random(2) === 0,
      random(5) / 2,
      `text ${random(5)}`,
      random(2) ? [] : {},
    ][kind];
  }
  if (kind === 5) return Array.from({ length: random(6) }, some);
  const record = {};
  for (let n = random(5); n > 0; n--) {
    put(record, KEYS[random(KEYS.length)]!, some());
  }
  return record;
}

/** Changes one part of a value, in place or in a copy. */
export function edited(
  value: any,
  random: Random,
  isInPlace: boolean,
  fresh: () => unknown,
): any {
  if (Array.isArray(value)) {
    const list = isInPlace ? value : [...value],
      at = random(list.length + 1),
      kind = random(7);
    if (kind < 2 || at === list.length) list.splice(at, 0, fresh());
    else if (kind === 2) list.splice(at, 1 + random(2));
    else if (kind === 3) {
      list.sort((a, b) => String(text(a)).length - String(text(b)).length)
        .reverse();
    } else list[at] = edited(list[at], random, isInPlace, fresh);
    return list;
  }
  if (!isRecord(value)) return fresh();
  const record = isInPlace ? value : { ...value },
    keys = Object.keys(record),
    kind = random(7);
  const key = keys[random(keys.length)];
  if (kind < 2 || key === undefined) {
    return put(record, KEYS[random(KEYS.length)]!, fresh());
  }
  const old = record[key];
  if (kind < 4) delete record[key];
  return kind === 2 ? record : put(
    record,
    key,
    kind === 3 ? old : edited(old, random, isInPlace, fresh),
  );
}

/** What JSON makes of a value on its way to a page. */
export const shown = (value: unknown) =>
  text(value, (_, part) => part instanceof Set ? [...part] : part);
