/**
 * Built-in event types, which report changes of members to subscribers on this host.
 *
 * @module
 */
import { NAME_BYTES_MAX } from "../../wire/gossiperl/limits.ts";
import { utf8Of } from "../../wire/pool.ts";
import { isPrintable } from "../../wire/text.ts";

/** The built-in event types. The names are gossiperl's. */
export const builtInEvents = [
  "member_in",
  "member_quarantine",
  "member_unreachable",
  "member_drop",
  "member_rejoin",
  "member_out",
] as const;

export type BuiltInEvent = typeof builtInEvents[number];

const builtIn: ReadonlySet<string> = new Set(builtInEvents);

/** Whether an event type is built in. Nodes don't share subscriptions to these types, and users can't publish them. */
export function isBuiltIn(eventType: string): eventType is BuiltInEvent {
  return builtIn.has(eventType);
}

/** What {@linkcode isEventType} requires, for error messages. */
export const eventTypeRule =
  "a type needs 1 to 255 bytes and no control characters";

/** Whether other members can decode this text as an event type. */
export function isEventType(text: string): boolean {
  if (typeof text !== "string" || text === "" || !isPrintable(text)) {
    return false;
  }
  return 3 * text.length <= NAME_BYTES_MAX ||
    utf8Of(text).length <= NAME_BYTES_MAX;
}
