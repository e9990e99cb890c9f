/**
 * Notices which keys have moved, by comparing the lists of their hosts.
 *
 * @module
 */
import type { KeyHost } from "../../watch/keyed.ts";

/** How long a move is shown, and how long a key that no host lists is remembered, in ms. */
export const moveShownMs = 8_000;

export interface Place {
  readonly node: string;
  /** When it was last listed. */
  readonly seenMs: number;
  /** The node that it came from a short while ago. */
  readonly from?: { readonly node: string; readonly atMs: number };
}

/** The places of keys after these lists. A key that is on its way is in no list, or in two. */
export function placesAfter(
  before: ReadonlyMap<string, Place>,
  hosts: readonly KeyHost[],
  nowMs: number,
): ReadonlyMap<string, Place> {
  const isRecent = (ms: number): boolean => nowMs - ms < moveShownMs;
  const places = new Map(
    [...before].filter(([, { seenMs }]) => isRecent(seenMs)),
  );
  const listed = Map.groupBy(
    hosts.flatMap(({ node, keys }) => keys.map(({ key }) => ({ key, node }))),
    ({ key }) => key,
  );
  for (const [key, copies] of listed) {
    const known = places.get(key);
    const { node } = copies.find(({ node }) => node === known?.node) ??
      copies[0]!;
    const from = known && known.node !== node
      ? { node: known.node, atMs: nowMs }
      : known?.from;
    places.set(key, {
      node,
      seenMs: nowMs,
      ...from && isRecent(from.atMs) && { from },
    });
  }
  return places;
}
