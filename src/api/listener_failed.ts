/**
 * Errors of functions that the program gave to listen to something.
 *
 * @module
 */
import { reasonOf } from "../protocol/reason.ts";
import type { NodeNotification } from "./events.ts";

export type ListenerFailed = Extract<
  NodeNotification,
  { type: "listener_failed" }
>;

/** Time in which an error is reported once, in ms: a listener that throws at every event throws at the report too. */
const pauseMs = 1_000;

/** Different errors that are reported within that time. */
const reasonsMax = 16;

/** Makes a function that takes what listeners throw, and has it reported. */
export function listenerErrors(
  nowMs: () => number,
  report: (failed: ListenerFailed, error: unknown) => void,
): (error: unknown) => void {
  /** The latest reports by their reasons, oldest first, and how often each error came again. */
  const latest = new Map<string, { atMs: number; again: number }>();
  const isRecent = ({ atMs }: { atMs: number }) => nowMs() < atMs + pauseMs;
  return (error) => {
    const reason = reasonOf(error);
    const last = latest.get(reason);
    if (last && isRecent(last)) return void last.again++;
    latest.delete(reason);
    if (latest.size >= reasonsMax) {
      const [oldest, told] = latest.entries().next().value!;
      if (isRecent(told)) return;
      latest.delete(oldest);
    }
    latest.set(reason, { atMs: nowMs(), again: 0 });
    const count = 1 + (last?.again ?? 0);
    report({ type: "listener_failed", reason, count }, error);
  };
}
