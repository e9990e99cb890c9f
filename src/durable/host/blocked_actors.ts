/**
 * Finds the actors for which alone the store fails or hangs, as with a lock on a row or a constraint. They try for ever, but
 * warn only once.
 *
 * @module
 */
import type { Activation } from "../activation/activation.ts";
import type { State } from "../activation/states.ts";
import { partsOf } from "../format/message.ts";

/** The calls of the store that an earlier search has seen. Each attempt is a new object. */
const seen = new WeakSet<State>();

/** Returns the id of one such actor for each type. A call hangs if it was already under way in the previous search. */
export function findBlocked(
  activations: Iterable<Activation>,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const { id, state, failure } of activations) {
    const isCall = "failures" in state;
    if (failure || isCall && (state.failures > 0 || seen.has(state))) {
      found.set(partsOf(id)[0], id);
    }
    if (isCall) seen.add(state);
  }
  return found;
}
