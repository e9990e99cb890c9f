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
  logicOf,
  type MachineNode,
  machinesIn,
  nodesOf,
} from "../xstate/machine_nodes.ts";
import type { Logic, Ref } from "../xstate/private_types.ts";

const SNAPSHOT = "xstate.snapshot.";

const advice =
  "Remove that, pass the parent's `self` in the input, and let the child send events to it";

/** Lists the problems of a machine and its ordinary child machines, each with its place. */
export function childProblemsOf(root: AnyStateMachine): readonly string[] {
  return machinesIn(root).flatMap((machine) =>
    nodesOf(machine).flatMap((node) => problemsIn(machine, node))
  );
}

/** What `assign` or `enqueueActions` spawns shows only in a step. The option is harmless unless a transition waits for it. */
export function snapshotErrorOf(ref: Ref): TypeError | undefined {
  const isAwaited = ref._syncSnapshot &&
    nodesOf(ref._parent!.logic as unknown as AnyStateMachine).some((node) =>
      [ref.id, "*"].some((id) => node.transitions.has(SNAPSHOT + id))
    );
  const problem = "syncSnapshot doesn't get the states of the durable child";
  if (isAwaited) return new TypeError(`${problem} ${ref.id}. ${advice}`);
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
