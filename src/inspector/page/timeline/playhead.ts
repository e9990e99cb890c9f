/**
 * The recording, and which moment of it the page shows.
 *
 * @module
 */
import { effect, type Signal, signal } from "@preact/signals";
import type { Frame } from "../../watch/frame.ts";
import { scheduleUpdate } from "../pacing.ts";
import { Recording } from "./recording.ts";

/** Minimum time between two changes of {@linkcode growth}, in ms. Frames arrive more often. */
const growthMs = 250;

/** Time between two steps of the playhead while it plays, in ms, as between frames. */
const tickMs = 100;

/** A recording from a file, shown instead of a server. */
interface OpenedFile {
  readonly fileName: string;
  /** The recorded system. */
  readonly title: string;
  /** The recorded node, if it wasn't the server's own. */
  readonly node?: string;
}

/** The shown time on the server's clock, in ms since the Unix epoch; undefined while the page is live. */
export const playhead: Signal<number | undefined> = signal(undefined);

export const isPlaying: Signal<boolean> = signal(false);

/** Everything received so far. */
export const recording: Signal<Recording> = signal(new Recording());

/** Changes when the recording has grown, at most four times a second, for what is slow to draw. */
export const growth: Signal<number> = signal(0);

/** Changes with each frame. */
export const news: Signal<number> = signal(0);

export const opened: Signal<OpenedFile | undefined> = signal(undefined);

/** Recordings that are kept of nodes that the page has left. Each may take `recordingBytesMax`. */
const setAsideMax = 4;

/** By node, the oldest first. The server's own node is undefined. */
const setAside = new Map<string | undefined, Recording>();

let pending: ReturnType<typeof setTimeout> | undefined;

/** Shows the page as it was at this time, in ms since the Unix epoch. From the end of the recording on, it is live. */
export function goTo(atMs: number): void {
  const { toMs } = recording.peek();
  if (toMs === undefined) return;
  if (atMs >= toMs) goLive();
  else playhead.value = atMs;
}

/** Shows the moment of an event or a crash, even if it is the last one recorded. */
export function stopAt(atMs: number): void {
  isPlaying.value = false;
  playhead.value = atMs;
}

/** Shows the present; in a file, its end. */
export function goLive(): void {
  isPlaying.value = false;
  playhead.value = undefined;
}

/** Stops at the shown moment, or plays on from there. */
export function pauseOrPlay(): void {
  if (isPlaying.peek()) isPlaying.value = false;
  else if (playhead.peek() === undefined) {
    playhead.value = recording.peek().toMs;
  } else isPlaying.value = true;
}

/** Goes to the next of these times, or to the one before. After the last one, the page is live. */
export function goAlong(
  times: readonly number[],
  direction: "next" | "previous",
): void {
  const shown = playhead.peek() ?? Infinity;
  const atMs = direction === "next"
    ? times.find((ms) => ms > shown) ?? Infinity
    : times.findLast((ms) => ms < shown);
  isPlaying.value = false;
  if (atMs === Infinity) goLive();
  else if (atMs !== undefined) stopAt(atMs);
}

/** Adds a frame to the recording; `bytes` is the length of its JSON. */
export function record(frame: Frame, bytes?: number): void {
  recording.peek().push(frame, bytes);
  news.value++;
  pending ??= setTimeout(scheduleUpdate, growthMs, () => {
    pending = undefined;
    growth.value++;
  });
}

/** Starts a new recording, because the page shows another system from now on. */
export function recordAfresh(): void {
  show(new Recording());
  opened.value = undefined;
}

/** Sets the recording of one node aside, and continues that of another. */
export function switchRecording(
  from: string | undefined,
  to: string | undefined,
): void {
  setAside.set(from, recording.peek());
  show(setAside.get(to) ?? new Recording());
  setAside.delete(to);
  const [oldest] = setAside.keys();
  if (setAside.size > setAsideMax) setAside.delete(oldest);
}

/** Shows another recording, from its end. */
export function show(other: Recording): void {
  recording.value = other;
  goLive();
  growth.value++;
  news.value++;
}

effect(() => {
  if (!isPlaying.value) return;
  let beforeMs = performance.now();
  const timer = setInterval(() => {
    const nowMs = performance.now();
    goTo(playhead.peek()! + nowMs - beforeMs);
    beforeMs = nowMs;
  }, tickMs);
  return () => clearInterval(timer);
});
