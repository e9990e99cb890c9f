/**
 * Finds the guards that made a machine ignore an event. It reads the chart, because a guard that ran again could give another
 * answer, or have an effect.
 *
 * @module
 */
import type { AnyStateNode, AnyTransitionDefinition } from "xstate";
import { transitionId } from "../chart/chart.ts";
import { guardOf, guardText } from "../chart/guard.ts";

export interface FalseGuard {
  readonly text: string;
  /** The id of its transition in the chart. */
  readonly transition: string;
}

const descriptions = new WeakMap<AnyTransitionDefinition, FalseGuard>();

/** Takes the states that were active when an event of this type had no effect. Returns the innermost guards first. */
export function falseGuards(
  states: readonly AnyStateNode[],
  type: string,
): readonly FalseGuard[] {
  const found: FalseGuard[] = [];
  const unsure = new Set<AnyStateNode>();
  for (
    const state of states.toSorted((a, b) => b.path.length - a.path.length)
  ) {
    for (const transition of candidatesOf(state, type)) {
      // A transition without an effect may have been taken. XState then tries neither later ones nor those of ancestors.
      if (!transition.target && transition.actions.length === 0) {
        unsure.add(
          state,
        );
      }
      if (!unsure.has(state) && transition.guard) {
        found.push(
          describe(transition),
        );
      }
    }
    if (unsure.has(state) && state.parent) unsure.add(state.parent);
  }
  return found;
}

/** In XState's order: those for the exact type, then those for wildcards, the longest first. */
function candidatesOf(
  { transitions }: AnyStateNode,
  type: string,
): readonly AnyTransitionDefinition[] {
  const wildcards = [...transitions.keys()]
    .filter((key) =>
      key === "*" ||
      key.endsWith(".*") && `${type}.`.startsWith(key.slice(0, -1))
    )
    .sort((a, b) => b.length - a.length);
  return [type, ...wildcards].flatMap((key) => transitions.get(key) ?? []);
}

function describe(transition: AnyTransitionDefinition): FalseGuard {
  const description = descriptions.get(transition) ?? {
    text: guardText(guardOf(transition.guard)),
    transition: transitionId(transition)!,
  };
  descriptions.set(transition, description);
  return description;
}
