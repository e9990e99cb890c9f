/**
 * What a node may rely on in a store. A program can write its own, or extend one of Rookery's and override its methods.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";

/** The key of a property that only Rookery's stores and their subclasses have. Its value is a {@link Make}. */
export const MAKE: unique symbol = Symbol("make");

export interface Make {
  readonly hasHistory: boolean;
  /** False if a subclass overrides the method. */
  readonly hasOwnLoad: boolean;
  readonly hasOwnAppend: boolean;
  readonly hasOwnCount: boolean;
}

export interface Abilities {
  /** Whether it is known to honour `unseen` and `unqueued`. Another `append` may drop them. */
  readonly checksUnseen: boolean;
  /** `history: 0` promises that no events are kept, and no command could read those of another store. */
  readonly keepsRefused: boolean;
  /** Another `load` may decrypt states. Without `sealText`, postponed events must then stay in them, or they would be plain text. */
  readonly takesBacklogRows: boolean;
  /** Whether an inbox can hold creations, so that an absent actor may have a creation waiting. */
  readonly takesCreations: boolean;
  /** Whether its `list` knows `anyOf`, `ids` and the order `changed`, unless an override drops them. */
  readonly listsAnyOf: boolean;
  /** Another `countMatches` may read only `terms`, and a count doesn't show that. */
  readonly countsAnyOf: boolean;
}

/** @param base The prototype of Rookery's class that `store` has or extends. */
export function makeOf(
  store: DurableStore,
  base: DurableStore,
  history: number,
): Make {
  return {
    hasHistory: history > 0,
    hasOwnLoad: store.load === base.load,
    hasOwnAppend: store.append === base.append,
    hasOwnCount: store.countMatches === base.countMatches,
  };
}

export function abilitiesOf(
  store: DurableStore & { readonly [MAKE]?: Make },
): Abilities {
  const make = store[MAKE];
  return {
    checksUnseen: make?.hasOwnAppend === true,
    keepsRefused: make?.hasHistory === true,
    takesBacklogRows: store.sealText !== undefined || make?.hasOwnLoad === true,
    takesCreations: make !== undefined,
    listsAnyOf: make !== undefined,
    countsAnyOf: make?.hasOwnCount === true,
  };
}

/** @throws {TypeError} If a subclass seems to encrypt states, and nothing else. */
export function refuseUnsealed(
  store: DurableStore & { readonly [MAKE]: Make },
): void {
  const { hasOwnLoad, hasOwnAppend } = store[MAKE];
  if (hasOwnLoad || hasOwnAppend || store.sealText) return;
  throw new TypeError(
    "This store overrides load and append, but replies and events are stored apart from states, and would be plain text. Add the methods sealText and unsealText. Texts that are stored already stay plain, so mark what you seal, and let unsealText return other texts unchanged. If the store encrypts nothing, let them return their argument",
  );
}
