/**
 * Decides whether an outbox has room for what a step sends.
 *
 * An actor that waits for a full one may exceed the limit by the load of the outbox from which its event comes. A step adds at
 * most the limit, so that event waits only if its recipient is fuller than its sender. In a circle, some recipient isn't.
 *
 * @module
 */
import type { Outgoing } from "./record.ts";

/** The limit of an outbox, in characters. */
export const loadMax = 1_000_000;

const eventsMax = 1_000;

/** A step would fit into an empty outbox, but not into this one. */
export class OutboxFull extends RangeError {}

/** How full an outbox is. One number stands for both limits, so that any two outboxes can be compared. */
export function loadOf(outbox: readonly Outgoing[]): number {
  const count = outbox.filter(isEvent).length;
  return Math.max(count * (loadMax / eventsMax), lengthOf(outbox));
}

/**
 * Checks the messages after the number `lastStored`. With them, the load may exceed the limit by `extraRoom`.
 *
 * @throws {OutboxFull | RangeError} If they don't fit now, or never will.
 */
export function checkRoom(
  outbox: readonly Outgoing[],
  lastStored: number,
  extraRoom: number,
): void {
  const first = outbox.findLastIndex(({ n }) => n <= lastStored) + 1;
  // A deletion or a result must always get out. The limit for children bounds their number.
  const added = outbox.slice(first)
    .filter((sent) => isEvent(sent) || sent.signal === "start");
  if (added.length === 0) return;
  const all = outbox.slice(0, first).concat(added);
  if (loadOf(added) > loadMax) {
    throw new RangeError(`${refusalText(all)}, which this step alone exceeds`);
  }
  if (extraRoom < Infinity && loadOf(all) > loadMax + extraRoom) {
    throw new OutboxFull(refusalText(all));
  }
}

function refusalText(outbox: readonly Outgoing[]): string {
  const { to } = outbox.at(-1)!, earlier = outbox.slice(0, -1);
  const length = lengthOf(earlier);
  return `Cannot send to ${to}: ${earlier.length} events with ${length} characters have not arrived yet. The limits are ${eventsMax} and ${loadMax}`;
}

function lengthOf(outbox: readonly Outgoing[]): number {
  return outbox.reduce((sum, { event }) => sum + event.length, 0);
}

function isEvent({ signal = "event" }: Outgoing): boolean {
  return signal === "event";
}
