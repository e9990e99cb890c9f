/**
 * Finds the source of the guards and actions that a step may have run.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyTransitionDefinition } from "xstate";
import { activeStatesOf } from "./accessors.ts";

export interface Microstep {
  readonly type: string;
  readonly snapshot: object;
  readonly selected: readonly AnyTransitionDefinition[];
}

/** It includes the transitions that weren't taken, but not the functions that the code calls. */
export function codeOf(
  before: AnyMachineSnapshot,
  type: string,
  microsteps: readonly Microstep[],
): string {
  const all = [{ type, snapshot: before, selected: [] }, ...microsteps];
  const types = new Set(all.map(({ type }) => type));
  const actives = all.map(({ snapshot }) => activeStatesOf(snapshot) ?? []);
  const targets = all.flatMap((it) => it.selected)
    .flatMap(({ target }) => target ?? []);
  const parts = new Set<unknown>();
  for (const state of new Set(actives.flat())) {
    const stays = actives.every((states) => states.includes(state));
    if (!stays || targets.includes(state)) parts.add([state.entry, state.exit]);
    const candidates = [...state.transitions].flatMap(([type, list]) =>
      types.has(type) || type.endsWith("*") ? list : []
    );
    for (const { guard, actions } of [...candidates, ...state.always ?? []]) {
      parts.add(guard).add(actions);
    }
  }
  const { guards, actions } = before.machine.implementations;
  // The set grows while it is read. Built-in guards and actions have the program's functions in their fields.
  for (const part of parts) {
    if (typeof part === "string") parts.add(guards[part]).add(actions[part]);
    else if (Array.isArray(part)) part.forEach((it) => parts.add(it));
    else {
      const { type, params, guards, collect, assignment } = Object(part);
      parts.add(type).add(params).add(guards).add(collect).add(assignment);
      if (assignment) parts.add(Object.values(assignment));
    }
  }
  return [...parts].filter((part) => typeof part === "function").join("\n");
}
