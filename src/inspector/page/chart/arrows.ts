/**
 * The arrows of a chart.
 *
 * @module
 */
import type { ChartNode, ChartTransition } from "../../chart/chart.ts";
import type { StateTree } from "../../chart/state_tree.ts";
import { labelOf, type Line, staysIn } from "./words.ts";

export interface Arrow {
  /** Several in an overview, or if one of its states is folded; none from a history state to its default. */
  readonly transitions: readonly ChartTransition[];
  readonly from: ChartNode;
  readonly to: ChartNode;
  readonly lines: readonly Line[];
}

/** What an arrow needs to know about the states that are drawn. */
interface Shown {
  /** The state itself, or the folded one around it. */
  readonly stateFor: (node: ChartNode) => ChartNode;
  /** Transitions that are lines in their states. */
  readonly listed: ReadonlySet<ChartTransition>;
  readonly isOverview: boolean;
}

/** All arrows. Those between the same two states are one if either is folded, and in an overview, where they have no label. */
export function arrowsOf(
  tree: StateTree,
  { stateFor, listed, isOverview }: Shown,
): readonly Arrow[] {
  const merged = new Map<string, Arrow>();
  const add = (
    from: ChartNode,
    to: ChartNode,
    transition: ChartTransition | undefined,
  ) => {
    const [source, target] = [stateFor(from), stateFor(to)];
    const isFolded = source !== from || target !== to;
    if (isFolded && source === target) return;
    const key = isFolded || isOverview
      ? `${source.id}\n${target.id}`
      : `${merged.size} ${from.id}`;
    const before = merged.get(key)?.transitions ?? [];
    const transitions = transition ? [...before, transition] : before;
    merged.set(key, {
      transitions,
      from: source,
      to: target,
      lines: transitions.length > 0 && !isOverview
        ? labelOf(from, transitions)
        : [],
    });
  };
  for (const node of tree.nodes()) {
    for (const id of node.history?.targets ?? []) {
      add(node, tree.node(id), undefined);
    }
    for (const transition of node.transitions) {
      if (listed.has(transition) || staysIn(node, transition)) continue;
      for (const to of tree.targetsOf(transition)) add(node, to, transition);
    }
  }
  return [...merged.values()];
}
