/**
 * Tells whether the present code belongs to a handler of `fromHandlers`, where the action `append` would do nothing. The actors
 * that a handler calls run in the async context of their host.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";

/** What a handler has started may outlive it, so this has a function that tells whether the handler has ended. */
const inWork = new AsyncLocalStorage<() => boolean>();
let depth = 0;

/** Calls a handler. Only one that `mayAwait` pays for an async context. */
export function asHandler<Result>(
  handler: () => Result,
  hasEnded: () => boolean,
  mayAwait: boolean,
): Result {
  if (mayAwait) return inWork.run(hasEnded, handler);
  depth++;
  try {
    return handler();
  } finally {
    depth--;
  }
}

export function isInHandler(): boolean {
  return depth > 0 || inWork.getStore()?.() === false;
}
