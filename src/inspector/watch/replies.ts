/**
 * Recognises the `reply` of a request that an actor keeps in its context.
 *
 * @module
 */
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

/** Counts the replies in a context whose callers wait. It calls no getter, and looks only into plain data. */
export function owedIn(context: unknown): number {
  const found = new Set<unknown>([context]);
  let owed = 0, left = valuesMax;
  for (const value of found) {
    if (typeof value === "function" && isOwed(value)) owed++;
    if (typeof value !== "object" || value === null) continue;
    for (const part of partsOf(value)) {
      if (left-- <= 0) break;
      found.add(part);
    }
  }
  return owed;
}

function* partsOf(value: object): Generator<unknown, void, void> {
  try {
    if (value instanceof Map || value instanceof Set) {
      return yield* value.values();
    }
    const isRecord = Object.getPrototypeOf(value) === Object.prototype;
    if (!isRecord && !Array.isArray(value)) return;
    for (
      const key of Array.isArray(value) ? value.keys() : Object.keys(value)
    ) {
      yield Object.getOwnPropertyDescriptor(value, key)?.value;
    }
  } catch {
    // A proxy can throw on any access. The context then shows it as unreadable.
  }
}
