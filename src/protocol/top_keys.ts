/**
 * The busiest and the largest keys of a type. They are measured on request, so nothing is kept for each key over time.
 *
 * @module
 */

/** Keys in each list. */
export const TOP_MAX = 20;

/** Time for which steps are counted, in ms. */
export const SAMPLE_MS = 2_000;

export interface MeasuredKey {
  /** Such as `room/42`. */
  readonly id: string;
  /** Steps per second. */
  readonly rate: number;
  /** Of the encoded state: characters in memory, and bytes in a store. */
  readonly size: number;
  /** Missing if the figures come from the store. */
  readonly node?: string;
}

export interface TopKeys {
  readonly busiest: readonly MeasuredKey[];
  readonly largest: readonly MeasuredKey[];
  /** Why keys may be missing. */
  readonly problems: readonly string[];
}

export function topOf(
  keys: readonly MeasuredKey[],
  problems: readonly string[] = [],
): TopKeys {
  const by = (field: "rate" | "size"): readonly MeasuredKey[] =>
    keys.filter((key) => key[field] > 0).sort((a, b) => b[field] - a[field])
      .slice(0, TOP_MAX);
  return { busiest: by("rate"), largest: by("size"), problems };
}

/** If several parts have a key, the last one counts. */
export function mergedTop(parts: readonly TopKeys[]): TopKeys {
  const keys = parts.flatMap((
    { busiest, largest },
  ) => [...busiest, ...largest]);
  const byId = new Map(keys.map((key) => [key.id, key]));
  return topOf([...byId.values()], parts.flatMap(({ problems }) => problems));
}
