/**
 * Whether a stored state fits a machine that has changed since.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { StoredMachine } from "./stored_machine.ts";
import { type MachineNode, nodesOf, transitionsOf } from "./machine_nodes.ts";

/**
 * Returns the machine's `version`, or else a hash of its shape: states, events, targets, delays and invoked actors. The
 * bodies of functions don't count.
 */
export function versionOf(machine: AnyStateMachine): string {
  if (machine.version) return machine.version;
  const shape = nodesOf(machine).map((node) => [
    node.id,
    node.type,
    node.history,
    node.initial?.target?.map(({ id }) => id),
    transitionsOf(node).map(({ eventType, target }) => [
      eventType,
      target?.map(({ id }) => id),
    ]),
    node.invoke.map(({ id, src }) => [id, src]),
  ]);
  let hash = 0xcbf29ce484222325n; // FNV-1a
  for (const byte of new TextEncoder().encode(JSON.stringify(shape))) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  return hash.toString(36);
}

interface PersistedSnapshot {
  readonly value: unknown;
  readonly children: Readonly<Record<string, { readonly src: string }>>;
}

/** Lists why the machine can't continue from a stored state; empty if it can. Does not check the context. */
export function misfitsOf(
  machine: AnyStateMachine,
  { snapshot, timers }: StoredMachine,
): readonly string[] {
  const nodes = nodesOf(machine);
  const { value, children } = snapshot as PersistedSnapshot;
  const handled = new Set(
    nodes.flatMap((node) => [...node.transitions.keys()]),
  );
  const lostTimers = timers.filter(({ to, event }) =>
    to === "" && event.type.startsWith("xstate.after.") &&
    !handled.has(event.type)
  ).map(({ event }) => `No transition handles the timer "${event.type}"`);
  const invoked = new Set(
    nodes.flatMap(({ invoke }) => invoke.map(({ id }) => id)),
  );
  const [root] = nodes;
  const lostChildren = Object.entries(children).filter(([id, { src }]) => {
    // Without an id of its own, an invoked actor has that of its state.
    const state = /^\d+\.(.*)/.exec(id)?.[1];
    if (`${state}.`.startsWith(`${root!.id}.`) && !invoked.has(id)) return true;
    const inline = /^xstate\.invoke\.(\d+)\.(.*)/.exec(src);
    if (!inline) return !(src in machine.implementations.actors);
    const node = nodes.find(({ id }) => id === inline[2]);
    return node?.invoke[Number(inline[1])] === undefined;
  }).map(([id, { src }]) => `The actor "${src}" of the child "${id}" is gone`);
  return [...lostStates(root!, value), ...lostTimers, ...lostChildren];
}

function lostStates(node: MachineNode, value: unknown): readonly string[] {
  const active = typeof value === "string"
    ? [[value, {}] as const]
    : Object.entries(value as object);
  if (node.type === "compound" && active.length === 0) {
    return [`The state "${node.id}" has inner states now`];
  }
  return active.flatMap(([key, inner]) => {
    const below = node.states[key];
    return below
      ? lostStates(below, inner)
      : [`The state "${key}" no longer exists in "${node.id}"`];
  });
}
