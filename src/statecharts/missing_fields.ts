/**
 * Supplies the fields that a stored context lacks, because they were added to its machine later.
 *
 * They come from a `context` that is written as an object. A `context` function needs the actor's input, so it supplies none.
 * A field that a step or `migrate` has removed stays removed.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { isPlainObject } from "../wire/etf/term.ts";
import { copyOf, literalOf } from "./literal_context.ts";
import { childrenIn, type StoredSnapshot } from "./stored_machine.ts";
import { isMachine, logicOf } from "../xstate/machine_nodes.ts";

/** The fields that each machine of an actor has or once had, by the machine's number. */
export type KnownFields = ReadonlyMap<number | undefined, readonly string[]>;

/** Call it before `migrate`, which may change the snapshot in place. */
export function knownFields(root: StoredSnapshot): KnownFields {
  const fieldsOf = ({ context, removed = [] }: StoredSnapshot): string[] =>
    Object.keys(Object(context)).concat(removed);
  const known = new Map([[0, fieldsOf(root)]]);
  for (const [, { number, snapshot }] of childrenIn(root)) {
    if (number !== undefined) known.set(number, fieldsOf(snapshot));
  }
  return known;
}

/** The fields of the machine's literal context, and those in `others`, that `context` lacks. */
export function missingFields(
  machine: AnyStateMachine,
  context: unknown,
  others: readonly string[] = [],
): readonly string[] {
  if (!isPlainObject(context)) return [];
  const missing = Object.keys(literalOf(machine) ?? {}).concat(others)
    .filter((field) => !Object.hasOwn(context, field));
  return missing.length > 1 ? [...new Set(missing)] : missing;
}

/** Adds the new fields to the contexts of a machine and its descendants. Those in `before` aren't new. */
export function withNewFields(
  machine: AnyStateMachine,
  snapshot: StoredSnapshot,
  before: KnownFields | undefined,
  number: number | undefined,
): StoredSnapshot {
  const known = before?.get(number) ?? snapshot.removed;
  const added = missingFields(machine, snapshot.context)
    .filter((field) => !known?.includes(field));
  const next = { ...snapshot };
  if (added.length > 0) {
    const initial = Object.entries(copyOf(literalOf(machine)!, Infinity)!)
      .filter(([field]) => added.includes(field));
    next.context = { ...Object(next.context), ...Object.fromEntries(initial) };
  }
  if (!snapshot.children) return next;
  const children = Object.entries(snapshot.children).map(([key, child]) => {
    const logic = logicOf(machine, child.src);
    if (!logic || !isMachine(logic)) return [key, child];
    const filled = withNewFields(logic, child.snapshot, before, child.number);
    return [key, { ...child, snapshot: filled }];
  });
  return { ...next, children: Object.fromEntries(children) };
}
