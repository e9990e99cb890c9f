/**
 * Reads a node's events. If the connection is lost, it reconnects with growing pauses, and resumes after the last event that
 * it received.
 *
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { eventsOf, type StreamEvent } from "../../wire/event_stream.ts";
import { pause, unlessAborted } from "../interruption.ts";
import { clientCodes, ClientError } from "./rest.ts";

interface ResumedReading {
  /** Opens the stream after the event with this id; without an id, at the start. */
  readonly open: (
    lastId: string | undefined,
  ) => Promise<ReadableStream<Uint8Array>>;
  /** Called with the reason when the connection is lost. */
  readonly lost: (why: string) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** How long to try to reconnect, in ms: a node that restarts is back within seconds. */
export const patienceMs = 60_000;

/** Silence after which a connection counts as lost, in ms: a node sends something at least every 15 s. */
export const silenceMsMax = 45_000;

/** Longest event, in characters: an overlay event has up to 1 MiB of fields, whose JSON can be ten times as long. */
export const eventCharsMax = 16 * 1_048_576;

/** The first and the longest pause between attempts, in ms. */
const pauseMsMin = 500, pauseMsMax = 5_000;

/** A node that has just started may not have the overlay yet, or may not be ready. */
const passingStatuses: ReadonlySet<number | undefined> = new Set([404, 503]);

/**
 * Yields events until the signal is aborted.
 *
 * @throws {ClientError} If the first attempt fails, the node stays unreachable, or it refuses the request.
 */
export async function* resumedEvents(
  reading: ResumedReading,
): AsyncGenerator<StreamEvent, void, void> {
  const { open, lost, clock, signal } = reading;
  let lastId: string | undefined;
  let body = await open(lastId);
  while (!signal.aborted) {
    let why = "the node ended the stream";
    try {
      for await (
        const event of eventsOf(timely(body, reading), eventCharsMax)
      ) {
        if (event.id !== "") lastId = event.id;
        yield event;
      }
    } catch (error) {
      // Reconnecting doesn't help: another program responds, and would send the same again.
      if (error instanceof RangeError) throw gone(error);
      why = reasonOf(error);
    }
    if (signal.aborted) return;
    lost(why);
    const opened = await reopen(reading, lastId, clock.nowMs());
    if (!opened) return;
    body = opened;
  }
}

/** Retries until a stream opens; returns undefined if the signal is aborted. */
async function reopen(
  { open, clock, signal }: ResumedReading,
  lastId: string | undefined,
  lostAtMs: number,
): Promise<ReadableStream<Uint8Array> | undefined> {
  for (
    let pauseMs = pauseMsMin;
    !signal.aborted;
    pauseMs = Math.min(2 * pauseMs, pauseMsMax)
  ) {
    await pause(clock, pauseMs, signal);
    if (signal.aborted) return undefined;
    try {
      return await open(lastId);
    } catch (error) {
      if (!mayPass(error)) throw error;
      if (clock.nowMs() - lostAtMs >= patienceMs) throw gone(error);
    }
  }
  return undefined;
}

function mayPass(error: unknown): boolean {
  return error instanceof ClientError &&
    (error.code === clientCodes.unreachable ||
      passingStatuses.has(error.status));
}

function gone(cause: unknown): ClientError {
  const message = `Lost the connection to the node: ${reasonOf(cause)}`;
  return new ClientError(message, clientCodes.unreachable, { cause });
}

/** Yields chunks, and fails after a long silence: a host that vanishes doesn't close its connections. */
async function* timely(
  body: ReadableStream<Uint8Array>,
  { clock, signal }: ResumedReading,
): AsyncGenerator<Uint8Array, void, void> {
  const reader = body.getReader();
  try {
    while (!signal.aborted) {
      const reading = unlessAborted(reader.read(), signal);
      const read = await inTime(clock, silenceMsMax, reading, () => {
        throw new Error(`it sent nothing for ${silenceMsMax / 1_000} s`);
      });
      if (!read || read.done) return;
      yield read.value;
    }
  } finally {
    // The connection may be gone already.
    await reader.cancel().catch(() => {});
  }
}
