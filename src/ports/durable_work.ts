/**
 * Tells whether the present code is the work of a durable actor.
 *
 * An ask with an id that such work makes is never refused for lack of time. The work repeats it until it has an answer, and each
 * `busy` would use up one of its attempts, until its actor is parked. The actors that it calls run in the context of their host.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";

const inWork = new AsyncLocalStorage<true>();

export function asDurableWork(task: () => void): void {
  inWork.run(true, task);
}

/** Whether durable work makes a request with this id now. */
export function isWorkId(id: string | undefined): boolean {
  return id !== undefined && inWork.getStore() === true;
}
