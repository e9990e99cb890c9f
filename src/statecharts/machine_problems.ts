/**
 * Finds what would prevent the actors of a machine from being stored.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import {
  type Implementation,
  type MachineNode,
  nodesOf,
  transitionsOf,
} from "./machine_nodes.ts";
import { nameOf } from "./xstate_internals.ts";

type Kind = "action" | "actor" | "delay" | "guard";

/** Properties of XState's built-in actions and guards. */
interface BuiltIn {
  readonly type?: string;
  readonly src?: unknown;
  readonly to?: unknown;
  readonly delay?: unknown;
  readonly guards?: readonly Implementation[];
}

interface Problem {
  /** The place, the problem, and what to write instead. */
  readonly text: string;
  /** Whether the problem is a name without an implementation. */
  readonly isMissing?: true;
}

/** Lists all problems, each with its place and what to write instead. Of child machines, it lists only the missing names. */
export function problemsOf(machine: AnyStateMachine): readonly string[] {
  return problemsWithChildren(machine).map(({ text }) => text);
}

/** Lists only the names without an implementation, which are also a mistake in a machine that isn't stored. */
export function missingNamesOf(
  machine: AnyStateMachine,
): readonly string[] {
  return problemsWithChildren(machine)
    .filter(({ isMissing }) => isMissing).map(({ text }) => text);
}

/** Custom logic may copy a few properties of a machine, such as `root`. */
export function isMachine(logic: unknown): logic is AnyStateMachine {
  return "implementations" in Object(logic) &&
    "getStateNodeById" in Object(logic);
}

function problemsWithChildren(root: AnyStateMachine): readonly Problem[] {
  const found: Problem[] = [], machines = new Set([root]);
  const addChild = (logic: unknown): void => {
    if (isMachine(logic)) machines.add(logic);
  };
  for (const machine of machines) {
    Object.values(machine.implementations.actors).forEach(addChild);
    found.push(
      ...nodesOf(machine).flatMap((node) => problemsIn(machine, node, addChild))
        .filter(({ isMissing }) => isMissing || machine === root),
    );
  }
  return found;
}

/** `addChild` gets the logic that the state invokes or spawns without a name. */
function problemsIn(
  machine: AnyStateMachine,
  node: MachineNode,
  addChild: (logic: unknown) => void,
): readonly Problem[] {
  const found: Problem[] = [];
  const { actions, actors, delays, guards } = machine.implementations;
  const named = {
    action: actions,
    actor: actors,
    delay: delays,
    guard: guards,
  };
  const check = (place: string, kind: Kind, name: unknown) => {
    if (typeof name !== "string" || named[kind][name] !== undefined) return;
    const text =
      `${place}: the ${kind} "${name}" is not implemented. Add it to setup({ ${kind}s })`;
    found.push({ text, isMissing: true });
  };
  const checkAction = (place: string, action: Implementation) => {
    // A wrong import leaves `undefined` in a list of actions.
    action ??= String(action);
    if (typeof action !== "function") {
      const name = typeof action === "string" ? action : action.type;
      check(place, "action", name);
      action = actions[name] as Implementation;
      if (typeof action !== "function") return;
    }
    const { type, src, to, delay } = action as unknown as BuiltIn;
    if (type === "xstate.spawnChild") {
      addChild(src);
      if (typeof src === "string") check(place, "actor", src);
      else if (nameOf(machine, src) === undefined) {
        const text =
          `${place}: spawnChild needs the name of an actor. Add it to setup({ actors })`;
        found.push({ text });
      }
    }
    if (type === "xstate.sendTo" && to === "#_parent") {
      const text =
        `${place}: a durable actor has no parent in its own process. Use sendTo with the \`ref\` of an actor, or with the \`self\` that a durable parent passes in the input`;
      found.push({ text });
    }
    check(place, "delay", delay);
  };
  const checkGuard = (place: string, guard: Implementation | undefined) => {
    if (guard === undefined || guard === null) return;
    for (const inner of (guard as BuiltIn).guards ?? []) {
      checkGuard(place, inner);
    }
    if (typeof guard === "function") return;
    check(place, "guard", typeof guard === "string" ? guard : guard.type);
  };
  for (const action of node.entry) checkAction(`${node.id}, entry`, action);
  for (const action of node.exit) checkAction(`${node.id}, exit`, action);
  for (const transition of transitionsOf(node)) {
    const { eventType, actions, guard } = transition;
    const place = eventType === ""
      ? `${node.id}, always`
      : `${node.id}, on ${eventType}`;
    for (const action of actions) checkAction(place, action);
    checkGuard(place, guard);
  }
  for (const { src } of [node.config.invoke ?? []].flat()) addChild(src);
  for (const { src } of node.invoke) {
    if (!src.startsWith("xstate.invoke.")) check(node.id, "actor", src);
  }
  return found;
}
