/**
 * Lets `using` end what the public API returns. Runs in browsers, too.
 *
 * @module
 */

/** Gives `target` the method that `using` calls. */
export function disposable<Target extends object>(
  target: Target,
  end: () => void,
): Target & Disposable {
  // In browsers without the symbol, the code that esbuild and Babel write for `using` looks for this one.
  const key = Symbol.dispose ?? Symbol.for("Symbol.dispose");
  return Object.assign(target, { [key]: end }) as Target & Disposable;
}

/** A subscription in the form of XState. */
export function subscriptionOf(
  unsubscribe: () => void,
): { unsubscribe(): void } & Disposable {
  return disposable({ unsubscribe }, unsubscribe);
}
