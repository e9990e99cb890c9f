/**
 * Waits for a change of the cluster, without polling.
 *
 * @module
 */
import { ActorError } from "../../api/actor_error.ts";
import type { AskOptions } from "../../api/actors.ts";
import type { Messaging } from "../../protocol/messaging/messaging.ts";

export interface Counted {
  /** What is counted, for errors: `members in the group jobs`. */
  readonly subject: string;
  /** What to check after a timeout, if anything. */
  advice?(): string | undefined;
  /** How many there are now; undefined once the node has stopped. */
  count(): number | undefined;
  /** Calls `onChange` after each change of the count. Returns a function that stops this. */
  watch(onChange: () => void): () => void;
}

/** Resolves once there are at least `wanted`. Without `timeoutMs`, it waits until the node stops. */
export function waitForCount(
  wanted: number,
  { subject, count, watch, advice }: Counted,
  { timeoutMs = Infinity, signal }: AskOptions,
  messaging: Pick<Messaging, "after">,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (!Number.isSafeInteger(wanted) || wanted < 0) {
      throw new RangeError(`Cannot wait for ${wanted} ${subject}`);
    }
    if (!(timeoutMs >= 0)) throw new RangeError(`Cannot wait ${timeoutMs} ms`);
    signal?.throwIfAborted();
    const ends: (() => void)[] = [];
    const end = (settle: () => void): true => {
      for (const each of ends) each();
      settle();
      return true;
    };
    const fail = (message: string, code: "stopped" | "timeout"): true =>
      end(() => reject(new ActorError(message, code)));
    const isSettled = (): boolean => {
      const now = count();
      if (now === undefined) return fail("This node was stopped", "stopped");
      return now >= wanted && end(resolve);
    };
    if (isSettled()) return;
    const abort = (): true => end(() => reject(signal!.reason));
    signal?.addEventListener("abort", abort);
    ends.push(watch(isSettled));
    ends.push(() => signal?.removeEventListener("abort", abort));
    if (timeoutMs === Infinity) return;
    ends.push(messaging.after(timeoutMs, () => {
      if (isSettled()) return;
      const message =
        `Waited ${timeoutMs} ms for ${wanted} ${subject}, and found ${count()}`;
      const action = advice?.();
      fail(action ? `${message}. ${action}` : message, "timeout");
    }));
  });
}
