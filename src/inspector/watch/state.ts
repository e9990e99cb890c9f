/**
 * Reads the parts of an actor's state that viewers see.
 *
 * @module
 */
import {
  type AnyRef,
  type AnyState,
  kindOf,
  logicOf,
  specsOf,
} from "../../otp/mod.ts";
import type { StateValue } from "./frame.ts";
import { isMachine } from "../../xstate/machine_nodes.ts";

export type MachineState = AnyState & {
  readonly value?: StateValue;
  readonly tags?: Iterable<string>;
  readonly context?: unknown;
};

/** The active states, and the context; for actors that are not state machines, their state as the context. */
export function stateOf(
  ref: AnyRef,
): { readonly value?: StateValue | undefined; readonly context: unknown } {
  const state = ref.getSnapshot() as MachineState | undefined;
  if (!isMachine(logicOf(ref))) return { context: state };
  const { value, context } = state ?? {};
  if (kindOf(ref) !== "supervisor") return { value, context };
  const { restarts } = context as { readonly restarts: unknown };
  // Without the children's input, which is large and shown with each child.
  const specs = specsOf(ref).map(({ input: _, ...spec }) => spec);
  return { value, context: { restarts, specs } };
}
