/**
 * Errors of functions that the program gave to listen to something.
 *
 * @module
 */
import { reasonOf } from "../protocol/general/reason.ts";
import type { NodeNotification } from "./events.ts";

export type ListenerFailed = Extract<
  NodeNotification,
  { type: "listener_failed" }
>;

interface Limits {
  /** Time in which an error is reported once, in ms: a listener that throws at every event throws at the report too. */
  readonly pauseMs?: number;
  /** Different errors that are reported within that time. Others are counted. */
  readonly reasonsMax?: number;
  /** What the report of that count calls them. */
  readonly name?: string;
  /**
   * Delays that report. Without it, the first error that is left out is reported at once, and the others with a later
   * error. That suits errors which a report can cause, since a timer would keep them coming for ever.
   */
  readonly later?: (report: () => void, ms: number) => void;
}

/** Makes a function that takes what listeners throw, and has it reported. */
export function listenerErrors(
  nowMs: () => number,
  report: (failed: ListenerFailed, error: unknown) => void,
  { pauseMs = 1_000, reasonsMax = 16, name = "errors", later }: Limits = {},
): (error: unknown) => void {
  /** The latest reports by their reasons, oldest first, and how often each error came again. */
  const latest = new Map<string, { atMs: number; again: number }>();
  const leftOut = { atMs: -Infinity, count: 0 };
  const isRecent = ({ atMs }: { atMs: number }) => nowMs() < atMs + pauseMs;
  const reportLeftOut = (): void => {
    const { count } = leftOut;
    Object.assign(leftOut, { atMs: nowMs(), count: 0 });
    const reason = `too many different ${name}; left out: ${count}`;
    report({ type: "listener_failed", reason, count }, undefined);
  };
  const take = (error: unknown): void => {
    const reason = reasonOf(error);
    const last = latest.get(reason);
    if (last && isRecent(last)) return void last.again++;
    latest.delete(reason);
    if (latest.size >= reasonsMax) {
      const [oldest, told] = latest.entries().next().value!;
      if (isRecent(told)) {
        if (leftOut.count++ === 0) later?.(reportLeftOut, pauseMs);
        return;
      }
      latest.delete(oldest);
    }
    latest.set(reason, { atMs: nowMs(), again: 0 });
    const count = 1 + (last?.again ?? 0);
    report({ type: "listener_failed", reason, count }, error);
  };
  return (error) => {
    take(error);
    if (!later && leftOut.count > 0 && !isRecent(leftOut)) reportLeftOut();
  };
}
