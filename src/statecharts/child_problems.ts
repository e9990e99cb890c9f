/**
 * Finds what works in a test that provides the machine of a durable child, but not with `fromDurable`.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { childTypeOf } from "./durable_child.ts";
import {
  actionsOf,
  builtInOf,
  childLogicsOf,
  logicOf,
  type MachineNode,
  machinesIn,
  nodesOf,
} from "../xstate/machine_nodes.ts";
import type { Logic } from "../xstate/private_types.ts";

const SNAPSHOT = "xstate.snapshot.";

const advice =
  "Remove that, pass the parent's `self` in the input, and let the child send events to it";

/** Lists the problems of a machine and its ordinary child machines, each with its place. */
export function childProblemsOf(root: AnyStateMachine): readonly string[] {
  return machinesIn(root).flatMap((machine) => {
    const nodes = nodesOf(machine), types = childTypesOf(machine);
    const own = nodes.flatMap((node) => problemsIn(machine, node));
    // What `enqueueActions` or `assign` spawns can't be seen, but it is durable if the machine has nothing else to spawn.
    const spawnsOnlyChildren = types.length > 0 && !types.includes(undefined);
    if (own.length > 0 || !spawnsOnlyChildren) return own;
    return nodes.flatMap(({ id, transitions }) =>
      [...transitions.keys()].filter((type) => type.startsWith(SNAPSHOT)).map(
        (type) =>
          `${id}, on ${type}: syncSnapshot doesn't get the states of a durable child. ${advice}`,
      )
    );
  });
}

/** Lists the types of the durable children that a machine or its ordinary child machines can start. */
export function childTypesIn(root: AnyStateMachine): readonly string[] {
  const types = new Set(machinesIn(root).flatMap(childTypesOf));
  return [...types].filter((type) => type !== undefined);
}

/** Has undefined for each logic of an ordinary child. */
function childTypesOf(machine: AnyStateMachine): (string | undefined)[] {
  return childLogicsOf(machine).map(([, logic]) => childTypeOf({ logic }));
}

function problemsIn(
  machine: AnyStateMachine,
  node: MachineNode,
): readonly string[] {
  const check = (option: string, src: unknown): readonly string[] => {
    const logic = typeof src === "string"
      ? logicOf(machine, src)
      : src as Logic;
    const type = logic && childTypeOf({ logic });
    return type === undefined ? [] : [
      `${node.id}: ${option} doesn't get the states of the durable child ${type}. ${advice}`,
    ];
  };
  return [
    ...node.invoke.flatMap(({ src, onSnapshot }) =>
      onSnapshot ? check("onSnapshot", src) : []
    ),
    ...actionsOf(node).flatMap((action) => {
      const { syncSnapshot, src } = builtInOf(machine, action);
      return syncSnapshot ? check("syncSnapshot", src) : [];
    }),
  ];
}
