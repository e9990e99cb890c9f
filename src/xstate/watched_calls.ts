/**
 * Tells the inspector which actor calls a handle from `nodeOf`, while somebody views a tree. XState names no sender for such
 * an event, and reports none at all for a key.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";

/** `to` is the handle's name, such as `printer` or `room/7`. It must not throw. */
export type CallWatcher = (sender: AnyRef, to: string, event: unknown) => void;

/** Those of all nodes in this process. */
export const callWatchers: Set<CallWatcher> = new Set();

/** Has the actor whose call is under way. Unlike `stepping`, it is also set after an `await`. */
export const calling: { ref?: AnyRef | undefined } = {};
