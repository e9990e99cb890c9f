/**
 * Keeps the durable children of an actor in line with its machine, and tells its parent when it has finished.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Random } from "../../ports/world.ts";
import { uuidOf } from "../../protocol/uuid.ts";
import { encodeValue, type References } from "../../wire/values/encode.ts";
import type { Signal } from "../format/message.ts";
import {
  addOutgoing,
  type Bookkeeping,
  type Relative,
} from "../format/record.ts";
import { childId, endChild } from "../format/relatives.ts";
import {
  childTypeOf,
  type ForChild,
  takeUnsent,
} from "../xstate/durable_child.ts";
import type { HeldActor } from "../xstate/held_actor.ts";
import { isRunning } from "../xstate/xstate_internals.ts";

/** Children of one parent at once. Each append of the parent writes an entry for each. */
const CHILDREN_MAX = 500;

/**
 * Adds the signals that the steps so far call for to the outbox. Comparing the machine with the stored list also finds the
 * children that a `migrate` has removed.
 *
 * @throws {TypeError | RangeError} If a value can't be sent, or there are too many children.
 */
export function signalRelatives(
  bookkeeping: Bookkeeping,
  held: HeldActor,
  { references, random }: {
    readonly references: References;
    readonly random: Random;
  },
): void {
  const send = (to: Relative, signal: Signal, given?: ForChild): void => {
    const text = encodeValue(given?.value, { references });
    addOutgoing(bookkeeping, to.id, text, signal, given?.trace);
  };
  let unwanted = bookkeeping.children &&
    new Map(bookkeeping.children.map((child) => [child.number, child]));
  const children: (Relative & { readonly number: number })[] = [];
  for (const [number, ref] of held.members) {
    const type = childTypeOf(ref);
    if (type === undefined) continue;
    const { input, events = [] } = takeUnsent(ref) ?? {};
    let child = unwanted?.get(number);
    // One turn may start a child, send it events and stop it.
    if (!child && (isRunning(ref) || input && events.length > 0)) {
      child = { id: childId(type, uuidOf(random.bytes(16))), n: 0, number };
      (unwanted ??= new Map()).set(number, child);
      send(child, "start", input);
    }
    if (!child) continue;
    // An exit action may send a last event to a child that is stopped in the same step.
    for (const event of events) send(child, "event", event);
    if (!isRunning(ref)) continue;
    unwanted?.delete(number);
    if (children.push(child) <= CHILDREN_MAX) continue;
    throw new RangeError(
      `Cannot start a further ${type}: a parent can have ${CHILDREN_MAX} durable children at once. Let children start children of their own`,
    );
  }
  for (const { id } of unwanted?.values() ?? []) {
    addOutgoing(bookkeeping, id, "", "stop");
  }
  if (children.length > 0) bookkeeping.children = children;
  else if (unwanted) delete bookkeeping.children;
  const { status, output } = held.snapshot as AnyMachineSnapshot;
  if (status === "done") {
    endChild(bookkeeping, "done", () => encodeValue(output, { references }));
  }
}
