/**
 * How many actors of a type are in a state, how many of them fail, and which is the oldest.
 *
 * @module
 */
import type { DurableOldest, DurableType } from "../../watch/durable.ts";

export interface Pile {
  /** The state values of its actors. */
  readonly values: Set<string>;
  count: number;
  /** Failing, parked, or held up by such a descendant. */
  stuck: number;
  /** Those of them that a retry doesn't help, since their descendant needs it. */
  heldUp: number;
  oldest?: DurableOldest["actors"][number];
}

export function stuckIn(
  { status, count, failing = 0, heldUp = 0 }: DurableType["counts"][number],
): number {
  return status === "parked" ? count : failing + heldUp;
}

/** Adds the actors of each state value to all of its places. */
export function pilesOf<Place>(
  { counts }: DurableType,
  oldest: DurableOldest | undefined,
  placesOf: (value: string) => Iterable<Place>,
): ReadonlyMap<Place, Pile> {
  const piles = new Map<Place, Pile>();
  const oldestIn = new Map(oldest?.actors.map((actor) => [actor.value, actor]));
  for (const group of counts) {
    const actor = oldestIn.get(group.value);
    for (const place of placesOf(group.value)) {
      const pile: Pile = piles.get(place) ??
        { values: new Set(), count: 0, stuck: 0, heldUp: 0 };
      piles.set(place, pile);
      pile.values.add(group.value);
      pile.count += group.count;
      pile.stuck += stuckIn(group);
      pile.heldUp += group.heldUp ?? 0;
      if (actor && actor.changedAtMs < (pile.oldest?.changedAtMs ?? Infinity)) {
        pile.oldest = actor;
      }
    }
  }
  return piles;
}
