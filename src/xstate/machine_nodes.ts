/**
 * The parts of a machine's definition that XState's types hide (`tests/durable/xstate_contract_test.ts` checks them).
 *
 * @module
 */
import type { AnyStateMachine, StateValue } from "xstate";
import { isWork, type Logic } from "./logic.ts";

/** An action, guard or delay: inline, or the name of an implementation. */
export type Implementation = string | ((...given: never) => unknown) | {
  readonly type: string;
};

export interface Transition {
  readonly eventType: string;
  readonly target?: readonly MachineNode[];
  readonly actions: readonly Implementation[];
  readonly guard?: Implementation;
}

export interface MachineNode {
  readonly id: string;
  readonly type: string;
  readonly history: unknown;
  readonly states: Readonly<Record<string, MachineNode>>;
  readonly initial?: Partial<Transition>;
  readonly entry: readonly Implementation[];
  readonly exit: readonly Implementation[];
  readonly transitions: ReadonlyMap<string, readonly Transition[]>;
  readonly always?: readonly Transition[];
  readonly invoke: readonly Invoke[];
  readonly after: readonly (Transition & { readonly delay: unknown })[];
  readonly parent?: MachineNode;
  readonly config: { readonly invoke?: { src: unknown } | { src: unknown }[] };
}

export interface Invoke {
  readonly id: string;
  readonly src: string;
  readonly systemId?: string | undefined;
  readonly onSnapshot?: unknown;
}

/** The properties of built-in actions and guards, such as `raise`, `spawnChild`, `reply` and `and`. */
export interface BuiltIn {
  readonly type?: string;
  readonly src?: unknown;
  readonly systemId?: string;
  readonly syncSnapshot?: boolean;
  readonly to?: unknown;
  readonly event?: { readonly type?: string };
  readonly delay?: unknown;
  readonly collect?: unknown;
  readonly guards?: readonly Implementation[];
  readonly isLate?: boolean;
}

export interface Indexed {
  readonly idMap?: ReadonlyMap<string, MachineNode>;
}

/** All states of a machine, the root first. Other logic has none. */
export function nodesOf(logic: object): readonly MachineNode[] {
  return [...(logic as Indexed).idMap?.values() ?? []];
}

/** The states that a snapshot is in. */
export function activeNodes(snapshot: object): readonly MachineNode[] {
  return (snapshot as { readonly _nodes: readonly MachineNode[] })._nodes;
}

export function transitionsOf(node: MachineNode): readonly Transition[] {
  return [...node.transitions.values(), node.always ?? []].flat();
}

/** Whether a state has a transition for this type of event, or a wildcard that covers it. */
export function handles({ transitions }: MachineNode, type: string): boolean {
  return transitions.has(type) ||
    transitions.keys().some((key) => covers(key, type));
}

/** Whether the transitions under this key, which may have a wildcard, are for this type of event. */
export function covers(key: string, type: string): boolean {
  return key === type ||
    key.endsWith("*") && `${type}.`.startsWith(key.slice(0, -1));
}

/** The actions of a state and of its transitions. */
export function actionsOf(node: MachineNode): readonly Implementation[] {
  const own = transitionsOf(node).flatMap(({ actions }) => actions);
  return [...node.entry, ...node.exit, ...own];
}

/** The properties of an action, whether that is inline or named. Only those of XState and Rookery have any. */
export function builtInOf(
  { implementations: { actions } }: AnyStateMachine,
  action: Implementation,
): BuiltIn {
  if (typeof action === "function") return action as BuiltIn;
  return Object(actions[typeof action === "string" ? action : action?.type]);
}

export function isMachine(logic: object): logic is AnyStateMachine {
  return "root" in logic;
}

/** Custom logic may copy a few properties of a machine, such as `root`. This tells a whole machine, of any copy of XState. */
export function isWholeMachine(logic: unknown): logic is AnyStateMachine {
  return "implementations" in Object(logic) &&
    "getStateNodeById" in Object(logic);
}

/** What a machine has in `setup({ actors })`, or invokes without a name. Each comes with its place, for messages. */
export function childLogicsOf(
  machine: AnyStateMachine,
): readonly (readonly [place: string, logic: Logic])[] {
  const named = Object.entries(machine.implementations.actors)
    .map(([name, logic]) => [`the actor "${name}"`, logic] as const);
  const inline = nodesOf(machine).flatMap(({ id, config }) =>
    [config.invoke ?? []].flat()
      .map(({ src }) => [`the invoke of "${id}"`, src] as const)
  );
  return [...named, ...inline]
    .filter(([, logic]) => typeof logic === "object" && logic) as never;
}

/** A machine, and all machines among its child logic and theirs. Empty for other logic. */
export function machinesIn(root: unknown): readonly AnyStateMachine[] {
  const all = new Set([root].filter(isWholeMachine));
  for (const machine of all) {
    for (const [, logic] of childLogicsOf(machine)) {
      if (isWholeMachine(logic)) all.add(logic);
    }
  }
  return [...all];
}

/** The work of a machine and of its child machines, each with its name. */
export function workIn(
  root: unknown,
): readonly (readonly [string, Logic & { hasSteps?: unknown }])[] {
  return machinesIn(root).flatMap((machine) =>
    Object.keys(machine.implementations.actors).flatMap((name) => {
      const logic = logicOf(machine, name);
      return logic && isWork(logic) ? [[name, logic] as const] : [];
    })
  );
}

/** Returns the logic of a child, by its name or the position of an inline `invoke`. */
export function logicOf(
  machine: AnyStateMachine,
  src: string,
): Logic | undefined {
  const inline = /^xstate\.invoke\.(\d+)\.(.*)/.exec(src);
  const { idMap } = machine as unknown as Indexed;
  const logic = inline
    ? [idMap!.get(inline[2]!)?.config.invoke].flat()[Number(inline[1])]?.src
    : machine.implementations.actors[src];
  return typeof logic === "object" ? logic as Logic : undefined;
}

/** Returns the name that `setup({ actors })` gives to a logic. */
export function nameOf(
  machine: AnyStateMachine,
  logic: unknown,
): string | undefined {
  const { actors } = machine.implementations;
  return Object.keys(actors).find((name) => actors[name] === logic);
}

/** Formats a state value: dots lead to nested states, commas separate parallel ones. */
export function stateText(value: StateValue): string {
  if (typeof value === "string") return value;
  return Object.entries(value).map(([state, inner]) => {
    const text = stateText(inner!);
    return text === "" ? state : `${state}.${text}`;
  }).join(", ");
}
