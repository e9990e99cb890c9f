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
import { newStandIn } from "./stand_in.ts";
import { Attached } from "../xstate/attached.ts";
import { childrenIn, type StoredSnapshot } from "./stored_machine.ts";
import { isMachine, logicOf } from "../xstate/machine_nodes.ts";

/** The fields that each machine of an actor has or once had, by the machine's number. */
export type KnownFields = ReadonlyMap<number | undefined, readonly string[]>;

/** Marks the machines whose context may come from another version. */
export const restoredMachines: Attached<true> = new Attached();

/** The first contexts of each machine for made-up inputs. Only the names of their fields count. */
const samples = new WeakMap<AnyStateMachine, readonly unknown[]>();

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

/** The paths of the fields that `context` lacks, although new actors have them. It calls a `context` function. */
export function lackingPaths(
  machine: AnyStateMachine,
  context: unknown,
): readonly string[] {
  if (!samples.has(machine)) samples.set(machine, samplesOf(machine));
  const [first = [], second = first] = samples.get(machine)!
    .map((sample) => pathsLacking(sample, context, "context"));
  return first.filter((path) => second.includes(path));
}

/** An input with falsy fields and one with truthy ones, so that a field which only some inputs bring doesn't count. */
function samplesOf(machine: AnyStateMachine): readonly unknown[] {
  const context = literalOf(machine) ?? machine.config.context;
  if (typeof context !== "function") return [context];
  // With 0, a loop from one field to another by a third would never end.
  return [new Proxy({}, { get: () => NaN }), newStandIn()].flatMap((input) => {
    try {
      return [context({ input, self: newStandIn(), spawn: newStandIn() })];
    } catch {
      // It needs a real input, so it gives no sample.
      return [];
    }
  });
}

function pathsLacking(sample: unknown, own: unknown, path: string): string[] {
  if (!isPlainObject(sample) || !isPlainObject(own)) return [];
  return Object.entries(sample).flatMap(([key, value]) => {
    if (key in own) return pathsLacking(value, own[key], `${path}.${key}`);
    return value === undefined ? [] : [`${path}.${key}`];
  });
}
