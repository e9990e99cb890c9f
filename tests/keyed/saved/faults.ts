/**
 * Slow and failing calls of the store that `SavingNodes` share.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { encodeInboxEvent } from "../../../src/durable/format/inbox_event.ts";
import type { Fault } from "../../support/store_link.ts";
import type { SavingNodes } from "./nodes.ts";

/** Lets `fault` make the next calls of a method. An empty append, by which a node only probes the store, doesn't count. */
export function intercept(
  { store }: SavingNodes,
  method: string,
  fault: Fault,
  count = 1,
): () => void {
  const real = store[method];
  store[method] = (...given: any[]) => {
    const call = () => real.apply(store, given);
    return given[0]?.length !== 0 && count-- > 0 ? fault(call) : call();
  };
  return () => void (count = 0);
}

/** Keeps the next call of a method from reaching the store. Returns the function that lets it go on. */
export function holdCall(all: SavingNodes, method: string): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  intercept(all, method, (call) => promise.then(call));
  return resolve;
}

/** Like `holdCall`, but it is the answer that waits. */
export function holdAnswer(all: SavingNodes, method: string): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  intercept(all, method, (call) => call().finally(() => promise));
  return resolve;
}

/** Adds an `add` to an inbox, as a node does that takes the type for durable. */
export const enqueue = ({ store }: SavingNodes, to: string): Promise<unknown> =>
  store.addLetter({ to, body: encodeInboxEvent("enqueue", '{"type":"add"}') });
