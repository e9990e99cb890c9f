/**
 * Finds the parts in which two values differ, also within records, lists, maps and sets. Parts that are the same object are
 * not looked at, since `assign` replaces what it changes.
 *
 * @module
 */

/** A larger record or list differs as a whole. */
const entriesMax = 10_000;

export interface Difference {
  readonly path: readonly string[];
  /** Missing if it was added. */
  readonly before?: unknown;
  /** Missing if it was removed. */
  readonly after?: unknown;
}

/** The entries of a value that differ, each with its key as the path. Undefined if the value can only differ as a whole. */
export function differencesWithin(
  { path, before, after }: Difference,
): readonly Difference[] | undefined {
  const kind = kindOf(before);
  if (!kind || kind !== kindOf(after)) return undefined;
  const found = kind === "record" || kind === "map"
    ? inTables(tableOf(before as object), tableOf(after as object))
    : inLists(listOf(before as object), listOf(after as object));
  return found?.map((one) => ({ ...one, path: [...path, ...one.path] }));
}

function kindOf(value: unknown): "record" | "map" | "list" | "set" | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (Array.isArray(value)) return "list";
  if (value instanceof Map) return "map";
  if (value instanceof Set) return "set";
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null
    ? "record"
    : undefined;
}

type Table = ReadonlyMap<string, unknown>;

/** Undefined if it is too large, or has keys that no path can name. */
function tableOf(value: object): Table | undefined {
  const keys = value instanceof Map ? [...value.keys()] : Object.keys(value);
  if (keys.length > entriesMax) return undefined;
  const entries = keys.map((key): [string | undefined, unknown] =>
    value instanceof Map
      ? [keyName(key), value.get(key)]
      : [key, fieldOf(value, key)]
  );
  const table = new Map(entries);
  return table.has(undefined) ? undefined : table as Table;
}

/**
 * The name of a map's entry in JSON and in paths: `tea`, `[1]` or `["1"]`. Undefined unless its key is a string or a number.
 * As the name of a field, `1` would be sorted, and `$` or `…` would look like a placeholder.
 */
export function keyName(key: unknown): string | undefined {
  if (typeof key === "number") return `[${key}]`;
  if (typeof key !== "string") return undefined;
  return /^(\d+|[$…]|\[.*)$/s.test(key) ? `[${JSON.stringify(key)}]` : key;
}

function listOf(value: object): readonly unknown[] | undefined {
  const length = value instanceof Set ? value.size : (value as []).length;
  if (length > entriesMax) return undefined;
  return value instanceof Set
    ? [...value]
    : Array.from({ length }, (_, at) => fieldOf(value, at));
}

/** Calls no getter. */
export function fieldOf(value: object, key: PropertyKey): unknown {
  return Object.getOwnPropertyDescriptor(value, key)?.value;
}

function inTables(
  before: Table | undefined,
  after: Table | undefined,
): readonly Difference[] | undefined {
  if (!before || !after) return undefined;
  const added = [...after.keys()].filter((key) => !before.has(key));
  return [...before.keys(), ...added]
    .filter((key) => !Object.is(before.get(key), after.get(key)))
    .map((key) => ({
      path: [key],
      ...before.get(key) !== undefined && { before: before.get(key) },
      ...after.get(key) !== undefined && { after: after.get(key) },
    }));
}

/** In a board, entries keep their positions, and in a queue they move. The shorter explanation wins. */
function inLists(
  before: readonly unknown[] | undefined,
  after: readonly unknown[] | undefined,
): readonly Difference[] | undefined {
  if (!before || !after) return undefined;
  const inPlace = editsOf(before, after, () => true, () => true);
  if (inPlace.length <= 1) return inPlace;
  const [old, kept] = [new Set(before), new Set(after)];
  const moved = editsOf(
    before,
    after,
    (entry) => !kept.has(entry),
    (entry) => !old.has(entry),
  );
  return moved.length < inPlace.length ? moved : inPlace;
}

/** The edits that turn one list into the other, if they are made in this order. */
function editsOf(
  before: readonly unknown[],
  after: readonly unknown[],
  isGone: (entry: unknown) => boolean,
  isNew: (entry: unknown) => boolean,
): readonly Difference[] {
  const edits: Difference[] = [];
  for (let from = 0, to = 0; from < before.length || to < after.length;) {
    const hasBoth = from < before.length && to < after.length;
    const old = before[from], now = after[to];
    if (hasBoth && isGone(old) === isNew(now)) {
      if (!Object.is(old, now)) {
        edits.push({ path: [`${to}`], before: old, after: now });
      }
      from++, to++;
    } else if (hasBoth ? isGone(old) : to === after.length) {
      edits.push({ path: [`${to}`], before: before[from++] });
    } else edits.push({ path: [`${to}`], after: after[to++] });
  }
  return edits;
}
