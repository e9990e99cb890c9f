/**
 * Finds what works in a test that provides the machine of a durable child, but not with `fromDurable`.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { childTypeOf } from "./durable_child.ts";
import {
  type Implementation,
  type MachineNode,
  nodesOf,
  transitionsOf,
} from "./machine_nodes.ts";
import { isMachine, type Logic, logicOf } from "./xstate_internals.ts";

const SNAPSHOT = "xstate.snapshot.";

const advice =
  "Pass the parent's `self` in the input, and let the child send events to it";

/** Lists the warnings for a machine and its ordinary child machines, each with its place. */
export function childWarningsOf(
  machine: AnyStateMachine,
  seen: Set<object> = new Set(),
): readonly string[] {
  if (seen.has(machine)) return [];
  seen.add(machine);
  const nodes = nodesOf(machine);
  const logics = logicsIn(machine);
  const own = nodes.flatMap((node) => warningsIn(machine, node));
  // What `enqueueActions` or `assign` spawns can't be seen, but it is durable if the machine has nothing else to spawn.
  const spawnsOnlyChildren = logics.length > 0 &&
    logics.every((logic) => childTypeOf({ logic }) !== undefined);
  const spawned = own.length > 0 || !spawnsOnlyChildren
    ? []
    : nodes.flatMap(({ id, transitions }) =>
      [...transitions.keys()].filter((type) => type.startsWith(SNAPSHOT)).map(
        (type) =>
          `${id}, on ${type}: syncSnapshot doesn't get the states of a durable child. ${advice}`,
      )
    );
  return [
    ...own,
    ...spawned,
    ...logics.flatMap((logic) =>
      isMachine(logic) ? childWarningsOf(logic, seen) : []
    ),
  ];
}

/** Lists the types of the durable children that a machine or its ordinary child machines can start. */
export function childTypesIn(machine: AnyStateMachine): readonly string[] {
  const machines = new Set([machine]), types = new Set<string>();
  for (const logic of machines.values().flatMap(logicsIn)) {
    const type = childTypeOf({ logic });
    if (type !== undefined) types.add(type);
    else if (isMachine(logic)) machines.add(logic);
  }
  return [...types];
}

function logicsIn(machine: AnyStateMachine): readonly Logic[] {
  const names = [
    ...Object.keys(machine.implementations.actors),
    ...nodesOf(machine).flatMap(({ invoke }) => invoke).map(({ src }) => src),
  ];
  return names.flatMap((name) => logicOf(machine, name) ?? []);
}

function warningsIn(
  machine: AnyStateMachine,
  node: MachineNode,
): readonly string[] {
  const warn = (option: string, src: unknown): readonly string[] => {
    const logic = typeof src === "string"
      ? logicOf(machine, src)
      : src as Logic;
    const type = logic && childTypeOf({ logic });
    return type === undefined ? [] : [
      `${node.id}: ${option} doesn't get the states of the durable child ${type}. ${advice}`,
    ];
  };
  const actions = [
    ...node.entry,
    ...node.exit,
    ...transitionsOf(node).flatMap(({ actions }) => actions),
  ];
  return [
    ...node.invoke.flatMap(({ src, onSnapshot }) =>
      onSnapshot ? warn("onSnapshot", src) : []
    ),
    ...actions.flatMap((action) => {
      const { syncSnapshot, src } = builtInOf(machine, action);
      return syncSnapshot ? warn("syncSnapshot", src) : [];
    }),
  ];
}

/** The properties that `spawnChild` gives to its action. */
function builtInOf(
  { implementations: { actions } }: AnyStateMachine,
  action: Implementation,
): { readonly syncSnapshot?: boolean; readonly src?: unknown } {
  if (typeof action === "function") return action as object;
  return Object(actions[typeof action === "string" ? action : action.type]);
}
