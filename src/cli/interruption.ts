/**
 * Helpers for commands that run until the user interrupts them.
 *
 * @module
 */
import { listenToSignals } from "../ports/signals.ts";
import type { Clock } from "../ports/world.ts";
import { abandonOutput, outputClosed } from "./printing.ts";

interface Interruption extends Disposable {
  readonly signal: AbortSignal;
}

/** Aborts its signal on Ctrl+C, SIGTERM and a closed pipe, until it is disposed. */
export function interruption(): Interruption {
  const interrupted = new AbortController();
  const abort = (): void => {
    abandonOutput();
    interrupted.abort();
  };
  const stopListening = listenToSignals({ SIGINT: abort, SIGTERM: abort });
  const signal = AbortSignal.any([interrupted.signal, outputClosed]);
  return { signal, [Symbol.dispose]: stopListening };
}

/** Settles like `promise`, or resolves to undefined as soon as `signal` is aborted. */
export async function unlessAborted<Value>(
  promise: Promise<Value>,
  signal: AbortSignal,
): Promise<Value | undefined> {
  if (signal.aborted) return undefined;
  const aborted = Promise.withResolvers<undefined>();
  const abort = () => aborted.resolve(undefined);
  signal.addEventListener("abort", abort);
  try {
    return await Promise.race([promise, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export async function pause(
  clock: Clock,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  const paused = Promise.withResolvers<void>();
  const timer = clock.setTimeout(paused.resolve, ms);
  await unlessAborted(paused.promise, signal);
  clock.clearTimeout(timer);
}
