/**
 * The marks of a durable actor, and the name of its host. `protocol/messaging/edits.ts` explains both.
 *
 * @module
 */
import {
  HOST_CHARS,
  type SentMarks,
  unknownHost,
} from "../../protocol/messaging/edits.ts";
import { digestOf } from "../../wire/digest.ts";
import { laneOf, turnedAway } from "../format/lanes.ts";
import type { EventMessage, Outcome } from "../format/message.ts";
import type { Sent } from "../format/record.ts";
import type { Owner } from "./owner.ts";

/** Limit of the marks, all of which travel with each snapshot. */
const MARKS_MAX = 64;

/** By hosted type, which lasts as long as its process. */
const identities = new WeakMap<object, string>();

/** The marks after an event. */
export function marksAfter(
  marks: SentMarks | undefined,
  { lane }: Partial<EventMessage>,
): SentMarks | undefined {
  if (!lane?.edit) return marks;
  const name = laneOf(lane), { [name]: last = 0, ...others } = marks?.[1] ?? {};
  const all = [...Object.entries(others), [name, Math.max(last, lane.n)]];
  return [0, Object.fromEntries(all.slice(-MARKS_MAX))];
}

export function hostNameOf({ type, host }: Owner): string {
  if (!identities.has(type)) {
    identities.set(
      type,
      digestOf(`${host.node} ${host.wallMs()}`).slice(0, HOST_CHARS),
    );
  }
  return identities.get(type)!;
}

/** The answer to the retry of an edit that doesn't name this host; undefined for any other event. */
export function unnamedHost(
  actor: Owner,
  { isRepeated }: Sent,
  { lane }: EventMessage,
): Outcome | undefined {
  if (!lane?.edit || lane.edit.length === 0 && !isRepeated) return undefined;
  const name = unknownHost(hostNameOf(actor), lane.edit[0] ?? "");
  if (!name) return undefined;
  // If the retry is the server's own, the client must first learn that an attempt was lost.
  return turnedAway({ turn: "unnamed", host: isRepeated ? "" : name });
}
