/**
 * Aborts with a reason. The signals of React Native have neither `reason` nor `throwIfAborted`.
 *
 * @module
 */

export function abort(stop: AbortController, reason: unknown): void {
  if (!("reason" in stop.signal)) Object.assign(stop.signal, { reason });
  stop.abort(reason);
}

export function abortReason(signal: AbortSignal): unknown {
  if ("reason" in signal) return signal.reason;
  return Object.assign(new Error("The call was aborted"), {
    name: "AbortError",
  });
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw abortReason(signal);
}
