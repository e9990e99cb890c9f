/** Two versions of a machine, of which the second renames `cooking`. `rookery durable check` imports `host`. */
import type { Node } from "rookery";
import type { StoredState } from "rookery/durable";
import { type AnyStateMachine, createMachine } from "xstate";

export function orderOf(version: string, state: string): AnyStateMachine {
  return createMachine({
    version,
    type: "parallel",
    states: {
      meal: {
        initial: state,
        states: { [state]: { on: { serve: "served" } }, served: {} },
      },
      bill: {
        initial: "open",
        states: { open: { on: { pay: "paid" } }, paid: {} },
      },
      music: {},
    },
  });
}

/** It also changes the order of the regions, which renames nothing. */
export function migrate(stored: StoredState, version: string): StoredState {
  if (Number(version) > 2) throw new Error(`Unknown version ${version}`);
  const { meal, ...others } = stored.value as Record<string, string>;
  const value = { ...others, meal: meal === "cooking" ? "preparing" : meal! };
  return { ...stored, value };
}

export function host(node: Pick<Node, "host">): void {
  node.host("order", orderOf("2", "preparing"), { migrate });
}
