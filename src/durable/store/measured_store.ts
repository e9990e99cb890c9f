/**
 * Measures the calls of a store.
 *
 * @module
 */
import type { DurableCounters } from "../../metrics/durable_counters.ts";
import type { DurableStore } from "../../ports/store.ts";

type Method = (...given: unknown[]) => unknown;

/** They don't use the store's connections. */
const unmeasured: ReadonlySet<string> = new Set([
  "sealText",
  "unsealText",
  "watchWriters",
  "watchLives",
  "addLetterWithin",
]);

/**
 * Returns a store with the same methods. Their names are the label `operation`.
 *
 * @param killed Aborts when a simulated node is killed. Its calls then neither reach the store nor end.
 */
export function measuredStore(
  store: DurableStore,
  counters: DurableCounters,
  killed?: AbortSignal,
): DurableStore {
  const methods = store as unknown as Record<string, Method>;
  const measured = (name: string): Method => {
    if (unmeasured.has(name)) return (...given) => methods[name]!(...given);
    const record = counters.storeCalls(name);
    return (...given) => {
      if (killed?.aborted) return new Promise(() => {});
      const startMs = counters.nowMs();
      const result = methods[name]!(...given);
      Promise.resolve(result).then(
        () => record(startMs, false),
        () => record(startMs, true),
      );
      return result;
    };
  };
  // Only the first use of a method reaches the proxy, which is slow.
  return Object.create(
    new Proxy({}, {
      get(_, name: string, receiver: object): unknown {
        const member = methods[name];
        const value = typeof member === "function" ? measured(name) : member;
        if (value !== member || unmeasured.has(name)) {
          Object.defineProperty(receiver, name, { value });
        }
        return value;
      },
    }),
  );
}
