/**
 * Relations between the states of a chart.
 *
 * @module
 */
import type { StateValue } from "../watch/frame.ts";
import type { ChartNode, ChartTransition } from "./chart.ts";

/** Finds the states of a chart by id, and their parents. */
export class StateTree {
  readonly chart: ChartNode;
  readonly #nodes = new Map<string, ChartNode>();
  readonly #parents = new Map<ChartNode, ChartNode>();

  constructor(chart: ChartNode) {
    this.chart = chart;
    this.#add(chart);
  }

  /** All states, parents first. */
  nodes(): Iterable<ChartNode> {
    return this.#nodes.values();
  }

  /** Finds a state by an id that occurs in the chart. */
  node(id: string): ChartNode {
    return this.#nodes.get(id)!;
  }

  /** Undefined for the machine itself. */
  parentOf(node: ChartNode): ChartNode | undefined {
    return this.#parents.get(node);
  }

  /** The state that has this transition, whose id is for example `socket.open~2`. */
  sourceOf({ id }: ChartTransition): ChartNode {
    return this.node(id.slice(0, id.lastIndexOf("~")));
  }

  targetsOf({ targets = [] }: ChartTransition): ChartNode[] {
    return targets.map((id) => this.node(id));
  }

  /** Whether `node` is a descendant of `outer`. */
  isInside(node: ChartNode, outer: ChartNode): boolean {
    const parent = this.parentOf(node);
    return parent !== undefined &&
      (parent === outer || this.isInside(parent, outer));
  }

  #add(node: ChartNode): void {
    this.#nodes.set(node.id, node);
    for (const state of node.states) {
      this.#parents.set(state, node);
      this.#add(state);
    }
  }
}

/** The machine and its active states, parents first. */
export function activeStates(
  node: ChartNode,
  value: StateValue | undefined,
): ChartNode[] {
  if (value === undefined) return [node];
  const inside = typeof value === "string" ? { [value]: {} } : value;
  return [
    node,
    ...node.states.filter(({ key }) => Object.hasOwn(inside, key))
      .flatMap((state) => activeStates(state, inside[state.key])),
  ];
}

/** The innermost states in a state, or itself. */
export function innermost(node: ChartNode): readonly ChartNode[] {
  return node.states.length === 0 ? [node] : node.states.flatMap(innermost);
}

/** The states that a machine starts in, without transitions that it takes at once. */
export function initialValue({ type, initial, states }: ChartNode): StateValue {
  const inside = type === "parallel"
    ? states.filter(({ history }) => !history)
    : states.filter(({ id }) =>
      initial?.target === id || initial?.target.startsWith(`${id}.`)
    );
  return Object.fromEntries(
    inside.map((state) => [state.key, initialValue(state)]),
  );
}
