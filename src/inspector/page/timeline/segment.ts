/**
 * Segments of a recording: a state of the system, and the frames after it.
 *
 * @module
 */
import type { ActorDetail, Frame } from "../../watch/frame.ts";
import type { Moment } from "../world.ts";

/** Half a minute, so that going to a moment takes a few ms. */
const segmentFramesMax = 300;

/** Smaller segments would consist mainly of their first state. */
const segmentBytesMin = 64 * 1_024;

/** Actors whose latest details are kept. */
const detailsMax = 64;

export interface PastDetail {
  readonly atMs: number;
  readonly detail: ActorDetail;
}

/** The latest details of actors by their ids, in order of time. */
export type Details = ReadonlyMap<string, PastDetail>;

/** A frame with its time, which is never before that of the previous one, even if the server's clock is set back. */
export interface TimedFrame {
  readonly atMs: number;
  readonly frame: Frame;
}

export interface Segment {
  /** The state before its first frame. */
  readonly moment: Moment;
  readonly details: Details;
  readonly factsAtMs: number | undefined;
  /** Size of that state as JSON. */
  readonly momentBytes: number;
  readonly frames: TimedFrame[];
  /** Size of the frames as JSON. */
  bytes: number;
}

/** Whether the next frame starts another segment. */
export function isFull({ frames, bytes, momentBytes }: Segment): boolean {
  return frames.length >= segmentFramesMax ||
    bytes >= Math.max(momentBytes, segmentBytesMin);
}

/** Rows measured to estimate the size of all. Writing 10,000 would take too long. */
const measuredMax = 200;

/** Approximate size of a state as JSON. */
export function bytesOf({ actors, facts }: Moment): number {
  const rows = [...actors.values()].slice(0, measuredMax);
  const share = rows.length === 0 ? 0 : actors.size / rows.length;
  return JSON.stringify(rows).length * share +
    JSON.stringify(facts ?? null).length;
}

export function countUntil(frames: readonly TimedFrame[], ms: number): number {
  let low = 0;
  let high = frames.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (frames[middle]!.atMs <= ms) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function withDetails(
  before: Details,
  frames: readonly TimedFrame[],
): Details {
  const fresh = frames.filter(({ frame }) => frame.detail);
  if (fresh.length === 0) return before;
  const details = new Map(before);
  for (const { frame: { atMs, detail } } of fresh) {
    details.delete(detail!.id);
    details.set(detail!.id, { atMs, detail: detail! });
  }
  const surplus = details.size - detailsMax;
  for (const id of [...details.keys()].slice(0, Math.max(0, surplus))) {
    details.delete(id);
  }
  return details;
}
