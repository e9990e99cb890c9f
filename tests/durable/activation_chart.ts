/**
 * Checks the transitions of real activations against their chart.
 *
 * @module
 */
import { activationMachine } from "../../actors/durable/activation.ts";

const { root } = activationMachine;

const drawn = new Set(
  Object.values(root.states).flatMap((state) =>
    [...state.transitions.values(), ...root.transitions.values()].flat()
      .map(({ target }) => `${state.key} → ${target![0]!.key}`)
  ),
);

export function checkTransition(from: string, to: string): void {
  if (drawn.has(`${from} → ${to}`)) return;
  failTest(new Error(`The activation's chart lacks ${from} → ${to}`));
}

/** Fails the running test. An activation would catch an error that is thrown at once. */
export function failTest(error: Error): void {
  queueMicrotask(() => {
    throw error;
  });
}
