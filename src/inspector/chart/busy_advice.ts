/**
 * Recognises an event that was ignored only because its machine was busy.
 *
 * @module
 */
import type { StateValue } from "../watch/frame.ts";
import type { ChartNode } from "./chart.ts";
import { activeStates, StateTree } from "./state_tree.ts";

/**
 * Names `postpone`, if an active state waits for invoked work, and a state that follows has a transition for the event. A
 * machine that has one already, even a forbidden one such as `deposit: {}`, has ignored the event on purpose.
 */
export function busyAdvice(
  chart: ChartNode,
  value: StateValue | undefined,
  type: string,
): string | undefined {
  const active = activeStates(chart, value);
  if (active.some((state) => takes(state, type))) return undefined;
  const tree = new StateTree(chart);
  for (const busy of active.toReversed()) {
    const next = takerAfter(busy, type, tree);
    if (!next) continue;
    const key = /^\w+$/.test(type) ? type : JSON.stringify(type);
    return `"${busy.key}" was busy, and "${next.key}" would have taken "${type}". ` +
      `Ignoring a repeat, such as a double click, is right. ` +
      `If each of these events is a new request, give "${busy.key}" on: { ${key}: postpone }`;
  }
}

function takes({ transitions }: ChartNode, type: string): boolean {
  return transitions.some(({ trigger }) =>
    trigger.type === "event" && trigger.event === type
  );
}

/** Follows the ends of invoked work, and `always` after them, since several busy states may come in a row. */
function takerAfter(
  busy: ChartNode,
  type: string,
  tree: StateTree,
): ChartNode | undefined {
  const after = (state: ChartNode, ...triggers: string[]): ChartNode[] =>
    state.transitions.filter(({ trigger }) => triggers.includes(trigger.type))
      .flatMap((transition) => tree.targetsOf(transition));
  const reached = new Set(after(busy, "actor_done"));
  for (const state of reached) {
    for (let it: ChartNode | undefined = state; it; it = tree.parentOf(it)) {
      if (takes(it, type)) return it;
    }
    const { initial, states } = state;
    const inner = initial ? [tree.node(initial.target)] : states;
    for (const next of [...inner, ...after(state, "actor_done", "always")]) {
      reached.add(next);
    }
  }
}
