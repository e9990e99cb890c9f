/**
 * Recognises the `reply` of a request that an actor keeps in its context.
 *
 * @module
 */
import { functionsIn } from "../../xstate/dropped_replies.ts";
import { requestIn } from "../../protocol/messaging/pending_request.ts";

/** The most values of a context that are searched for replies. It is searched for each frame. */
const valuesMax = 10_000;

/** The replies that have no pending request, and whether their callers wait. */
export const otherReplies: WeakMap<object, boolean> = new WeakMap();

/** Whether the caller still waits; undefined if the function is no `reply`. */
export function isOwed(reply: object): boolean | undefined {
  return requestIn(reply)?.isOpen ?? otherReplies.get(reply);
}

/** Stands for a `reply` in a copy of a stored state. Calling it has no effect. */
export function storedReply(isOpen: boolean): object {
  const reply = (): void => {};
  otherReplies.set(reply, isOpen);
  return reply;
}

/** Counts the replies in a context whose callers wait. It calls no getter. */
export function owedIn(context: unknown): number {
  return functionsIn(context, valuesMax, false).filter(isOwed).length;
}
