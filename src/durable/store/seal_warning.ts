/**
 * Notices subclasses of stores that seem to encrypt states, and nothing else.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";

/** @param base The prototype of the class that `store` may extend. */
export function sealWarnings(
  store: DurableStore,
  base: DurableStore,
): readonly string[] {
  const changesStates = store.load !== base.load &&
    store.append !== base.append;
  if (!changesStates || store.sealText) return [];
  return [
    "This store overrides load and append, but replies and events are stored apart from states. To encrypt them too, add the methods sealText and unsealText",
  ];
}
