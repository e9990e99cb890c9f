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

/** Lets the signal abort `stop`. Rejects as soon as that aborts, even if `work` takes no notice. */
export async function abortable<Value>(
  stop: AbortController,
  signal: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  const passOn = (): void => abort(stop, abortReason(signal!));
  throwIfAborted(signal);
  signal?.addEventListener("abort", passOn);
  try {
    return await new Promise((resolve, reject) => {
      stop.signal.addEventListener(
        "abort",
        () => reject(abortReason(stop.signal)),
      );
      work(stop.signal).then(resolve, reject);
    });
  } finally {
    signal?.removeEventListener("abort", passOn);
  }
}
