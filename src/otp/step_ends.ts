/**
 * Lets what happens within a step depend on whether that step stays: an answer leaves only then, and what XState has done at
 * once is taken back otherwise.
 *
 * @module
 */
import { perProcess } from "./copies.ts";
import { turnTakers } from "./witness.ts";

type Listener = (hasSucceeded: boolean) => void;

/** `starts` has the index of the first listener of each step on the stack. */
const { listeners, starts } = perProcess("stepEnds", {
  listeners: [] as Listener[],
  starts: [] as number[],
});

/** Calls `listener` when the present step ends. Outside a step, it calls that at once. */
export function onStepEnd(listener: Listener): void {
  if (starts.length > 0) listeners.push(listener);
  else listener(true);
}

export function beginStep(): void {
  starts.push(listeners.length);
}

/** If the `system` is that of a saved or durable actor, success depends on the whole step of that actor, which surrounds this one. */
export function endStep(hasSucceeded: boolean, system?: object): void {
  const start = starts.pop()!;
  if (listeners.length === start) return;
  if (hasSucceeded && system && turnTakers.has(system)) return;
  if (listeners.length === start + 1) return listeners.pop()!(hasSucceeded);
  for (const listener of listeners.splice(start)) listener(hasSucceeded);
}
