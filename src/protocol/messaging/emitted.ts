/**
 * The latest events that an actor has emitted. They are kept only while someone listens, and are numbered, so that a listener
 * gets each once and notices those that it missed.
 *
 * @module
 */
import { encodeValue, type References } from "../../wire/values/encode.ts";

/** Limits of a log. A durable actor stores it with each state. */
const EVENTS_MAX = 1_000, CHARS_MAX = 65_536, AGE_MS_MAX = 60_000;

/** How long an actor keeps events after a listener has asked for them, in ms. */
const LISTEN_MS = 600_000;

/** How often a listener asks again, in ms. */
export const RELISTEN_MS = 240_000;

export interface EmittedLog {
  /** Number of the latest event. */
  readonly last: number;
  /** Events after this time are only counted. */
  readonly untilMs: number;
  /** The latest events, the oldest first. */
  readonly events: readonly Entry[];
}

/** An event that can't be sent has no text. */
export type Entry = readonly [atMs: number, text: string | null];

/** The latest event that an actor had emitted when it answered. */
export type LastEmitted = readonly [name: string, epoch: string, last: number];

/** Registers a listener. Returns the same log if that lasts long enough already. */
export function listened(
  log: EmittedLog | undefined,
  nowMs: number,
): EmittedLog {
  if (log && log.untilMs >= nowMs + 2 * RELISTEN_MS) return log;
  return { last: 0, events: [], ...log, untilMs: nowMs + LISTEN_MS };
}

/** Returns an event as a log has it; undefined if nobody listens any more. */
export function entryOf(
  log: EmittedLog,
  event: object,
  nowMs: number,
  references: References,
  charsMax: number = CHARS_MAX,
): Entry | undefined {
  if (nowMs > log.untilMs) return undefined;
  try {
    return [nowMs, encodeValue(event, { references, lenient: true, charsMax })];
  } catch {
    // A listener must not make a step fail. It learns that it missed an event.
    return [nowMs, null];
  }
}

export function withEntry(
  log: EmittedLog,
  entry: Entry | undefined,
): EmittedLog {
  const last = log.last + 1;
  if (!entry) return { ...log, last, events: [] };
  const events = [...log.events, withinLimit(entry)];
  return trimmed({ ...log, last, events }, entry[0]);
}

/** Puts the latest events back that the limits have removed or emptied. */
export function withLatest(
  log: EmittedLog,
  latest: readonly Entry[],
): EmittedLog {
  const earlier = log.events.slice(0, -latest.length);
  return { ...log, events: [...earlier, ...latest] };
}

/** Undoes {@linkcode withLatest}. */
export function withinLimits(log: EmittedLog): EmittedLog {
  return trimmed({ ...log, events: log.events.map(withinLimit) }, -Infinity);
}

function withinLimit(entry: Entry): Entry {
  return (entry[1]?.length ?? 0) > CHARS_MAX ? [entry[0], null] : entry;
}

/** Removes what exceeds the limits. */
export function trimmed(log: EmittedLog, nowMs: number): EmittedLog {
  let count = 0, chars = 0;
  const end = log.events.findLastIndex(([atMs, text]) =>
    ++count > EVENTS_MAX || (chars += text?.length ?? 0) > CHARS_MAX ||
    atMs < nowMs - AGE_MS_MAX
  );
  return end < 0 ? log : { ...log, events: log.events.slice(end + 1) };
}

/** The part of a log that follows the event with this number. */
export function after(log: EmittedLog, number: number): EmittedLog {
  return {
    ...log,
    events: number < log.last ? log.events.slice(number - log.last) : [],
  };
}

/** Undoes {@linkcode after}. */
export function joined(earlier: EmittedLog, rest: EmittedLog): EmittedLog {
  if (earlier.last + rest.events.length !== rest.last) return rest;
  return trimmed(
    { ...rest, events: [...earlier.events, ...rest.events] },
    -Infinity,
  );
}
