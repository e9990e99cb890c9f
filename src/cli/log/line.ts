/**
 * Formats log entries as text or JSON, in one line each. Escapes control characters.
 *
 * @module
 */
import { oneLine, printable } from "../../protocol/general/reason.ts";
import type { LogEntry } from "./entry.ts";

interface LogMoment {
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number;
  /** How often the entry was repeated since it was last written. */
  readonly repeats: number;
}

/** `12:34:56.789 WARNING topologies/gossip/socket: the message (repeated 4 times)`, in UTC. */
export function textLogLine(
  { path, level, message }: LogEntry,
  { atMs, repeats }: LogMoment,
): string {
  const time = new Date(atMs).toISOString().slice(11, 23);
  const more = repeats === 0
    ? ""
    : ` (repeated ${repeats} ${repeats === 1 ? "time" : "times"})`;
  const head = `${time} ${level.toUpperCase().padEnd(7)}`;
  return oneLine(`${head} ${path}: ${message}${more}`);
}

/** `{"at", "level", "category", "message", "repeats"?, "event", …}`. */
export function jsonLogLine(
  { path: category, level, message, fields }: LogEntry,
  { atMs, repeats }: LogMoment,
): string {
  const at = new Date(atMs).toISOString();
  const counted = repeats === 0 ? {} : { repeats };
  // The entry's own fields win. The `message` of an event is part of the entry's message.
  const entry = { ...fields, at, level, category, message, ...counted };
  return printable(JSON.stringify(entry));
}
