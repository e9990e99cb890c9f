/**
 * Describes a machine by all that decides which states a microstep leaves and enters: the tree of its states, their
 * types, and which are initial. Machines of one shape share their plans, however they were made and whatever their states are
 * called.
 *
 * @module
 */
import type { Machine, State } from "./types.ts";

export interface Shape {
  readonly type: string;
  /** The `order` of its initial state. A parallel state may name one too, and then has initial actions. */
  readonly initial: number | undefined;
  readonly states: readonly Shape[];
}

export function shapeOf(state: State): Shape {
  const { type, config, states } = state;
  const hasInitial = type === "compound" || config.initial;
  return {
    type,
    initial: hasInitial ? state.initial.target![0]!.order : undefined,
    states: Object.values(states).map(shapeOf),
  };
}

/** All states of a machine, each at the index of its `order`. Undefined if the machine's shape doesn't decide its steps. */
export function plannableStatesOf(
  { root, idMap }: Machine,
): readonly State[] | undefined {
  const states = withDescendants(root);
  // XState numbers states by counting their ids, so a repeated id gives two states one number.
  const isNumbered = states.length === idMap.size &&
    states.every(({ order }, at) => order === at);
  return isNumbered && states.every(isPlannable) ? states : undefined;
}

function withDescendants(state: State): State[] {
  return [state, ...Object.values(state.states).flatMap(withDescendants)];
}

function isPlannable(state: State): boolean {
  return state.type !== "history" && !lacksInitial(state) &&
    !hasMappedOutput(state);
}

/** XState throws for such a state in the middle of the microstep that enters it. */
function lacksInitial({ config: { initial }, states }: State): boolean {
  if (!initial) return false;
  const key = typeof initial === "string" ? initial : initial.target;
  return !Object.hasOwn(states, key);
}

/** XState's development build warns of an `output` that has functions as fields. */
function hasMappedOutput({ output }: State): boolean {
  return typeof output === "object" && output !== null &&
    Object.values(Object.getOwnPropertyDescriptors(output))
      .some(({ value, get }) => get || typeof value === "function");
}
