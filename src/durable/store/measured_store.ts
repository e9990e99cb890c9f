/**
 * Measures the calls of a store.
 *
 * @module
 */
import type { DurableCounters } from "../../metrics/durable_counters.ts";
import type { Append, DurableStore } from "../../ports/store.ts";
import { callersClock, killSignalOf } from "../../ports/killable.ts";
import type { Clock } from "../../ports/world.ts";
import type { Changes } from "./changes.ts";

type Method = (...given: unknown[]) => unknown;

/** They don't use the store's connections. */
const unmeasured: ReadonlySet<string> = new Set([
  "sealText",
  "unsealText",
  "watchWriters",
  "watchLives",
  "addLetterWithin",
]);

/** The reads behind lists, counts and logs. A test may use them through a node that it has killed. */
const reading = /^(load|list|count|findValues|readLedger|readLog)/;

/**
 * Of those, the ones that a kill doesn't cut off. `node.list` and `node.count` have no time limit, and a read of a log that
 * never ended would block the node's later reads.
 */
const listing = /^(list|count|findValues|readLedger|readLog)/;

/** After this time, `enqueue` fails on a killed node, in ms. */
const KILLED_MS = 5_000;

/**
 * Returns a store with the same methods. Their names are the label `operation`. All appends of a node pass through it, so
 * it also reports those to `changes`.
 *
 * Once a simulated node is killed, only `reading` methods reach the store. The others never end, except that of `enqueue`, which fails.
 * The same goes for a call that is under way at the kill, except `listing`: it may take effect, but the node never learns that.
 */
export function measuredStore(
  store: DurableStore,
  counters: DurableCounters,
  clock: Clock,
  changes?: () => Changes,
): DurableStore {
  const methods = store as unknown as Record<string, Method>;
  const killed = killSignalOf(clock);
  const cutOff = (name: string): Promise<never> =>
    new Promise((_, reject) => {
      if (name !== "addLetter") return;
      const error = new Error("This node was killed");
      callersClock(clock).setTimeout(() => reject(error), KILLED_MS);
    });
  const measured = (name: string): Method => {
    if (unmeasured.has(name)) return (...given) => methods[name]!(...given);
    const record = counters.storeCalls(name);
    return (...given) => {
      if (killed?.aborted && !reading.test(name)) return cutOff(name);
      const startMs = counters.nowMs();
      const result = methods[name]!(...given);
      const end = (hasFailed: boolean): void => {
        record(startMs, hasFailed);
        if (name !== "append" || !changes?.().listeners.size) return;
        changes().check((given[0] as Append[]).map(({ id }) => id), !hasFailed);
      };
      Promise.resolve(result).then(() => end(false), () => end(true));
      if (!killed || killed.aborted || listing.test(name)) return result;
      return Promise.resolve(result).then(
        (answer) => killed.aborted ? cutOff(name) : answer,
        (error) => killed.aborted ? cutOff(name) : Promise.reject(error),
      );
    };
  };
  // Only the first use of a method reaches the proxy, which is slow.
  return Object.create(
    new Proxy(
      {},
      {
        get(_, name: string, receiver: object): unknown {
          const member = methods[name];
          const value = typeof member === "function" ? measured(name) : member;
          if (value !== member || unmeasured.has(name)) {
            Object.defineProperty(receiver, name, { value });
          }
          return value;
        },
      },
    ),
  );
}
