/**
 * Carries the values of all `AsyncLocalStorage` objects to code that runs later, from a queue that serves many callers.
 *
 * @module
 */
import { AsyncResource } from "node:async_hooks";

export type AsyncContext = Pick<AsyncResource, "runInAsyncScope">;

export function currentContext(): AsyncContext {
  return new AsyncResource("rookery");
}
