/**
 * The link between a node and its store, and the faults that can happen on it. All tests wrap their stores with these
 * functions, so that each fault means the same everywhere.
 *
 * A link sets no timer, draws no random number and awaits nothing, unless its fault does. A trial's seed therefore
 * depends only on the faults that the trial chooses.
 *
 * @module
 */
import {
  ON_SIMULATED_TIME,
  runsOnSimulatedTime,
} from "../../src/durable/store/abilities.ts";
import type { DurableStore } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";

/** Lets a node's call reach the store, and returns the store's answer. */
export type Call = () => Promise<unknown>;

/** Decides whether and when a call reaches the store, and returns what the node gets. */
export type Fault = (call: Call) => Promise<unknown>;

/** Like a `Fault`, but it also gets the method's name and arguments. */
export type Interceptor = (
  call: Call,
  method: keyof DurableStore,
  given: unknown[],
) => Promise<unknown>;

/** The call rejects, and doesn't reach the store. */
export function failure(): Promise<never> {
  return Promise.reject(new Error("no answer from the store"));
}

/** The call never ends, and doesn't reach the store. */
export function hang(): Promise<never> {
  return new Promise(() => {});
}

/** The store performs the call, but the node gets the same error as from `failure`. */
export function lostAnswer(call: Call): Promise<never> {
  return call().then(failure);
}

/** The call reaches the store after `ms`. */
export function delayBy(clock: Clock, ms: number): Fault {
  return (call) =>
    new Promise<void>((resolve) => clock.setTimeout(resolve, ms)).then(call);
}

/**
 * Returns a link whose calls all pass through `around`. The members of `replaced` take the place of the store's own, and
 * bypass `around`.
 */
export function intercepted(
  store: DurableStore,
  around: Interceptor,
  replaced: object = {},
): DurableStore {
  return new Proxy(store, {
    get(_, name): unknown {
      if (Object.hasOwn(replaced, name)) return Reflect.get(replaced, name);
      const member = Reflect.get(store, name);
      if (typeof member !== "function" || name === "constructor") return member;
      const method = name as keyof DurableStore;
      return (...given: unknown[]) =>
        around(() => member.apply(store, given), method, given);
    },
  });
}

/** Returns a link on which some members of the store are replaced. */
export function changed(
  store: DurableStore,
  replaced: Partial<DurableStore>,
): DurableStore {
  return intercepted(store, (call) => call(), replaced);
}

/** Returns the link of a node that can die. Its calls then hang, including those that the store has already performed. */
export function mortalStore(
  store: DurableStore,
  isUp: () => boolean,
): DurableStore {
  return intercepted(store, async (call) => {
    if (!isUp()) return await hang();
    try {
      return await call();
    } finally {
      if (!isUp()) await hang();
    }
  });
}

/**
 * Returns a link that behaves like one to PostgreSQL: the node must poll to notice other writers, and its lease expires
 * unless it is renewed. Removing `watchWriters` alone would switch that expiry off under a simulated clock.
 */
export function hidingWriters(store: DurableStore): DurableStore {
  return intercepted(store, (call) => call(), {
    watchWriters: undefined,
    [ON_SIMULATED_TIME]: runsOnSimulatedTime(store),
  });
}

/** Collects the ids of the leases that nodes take from now on. */
export function leasesTakenFrom(store: DurableStore): ReadonlySet<string> {
  const ids = new Set<string>(), takeLease = store.takeLease.bind(store);
  store.takeLease = (id, about) => {
    ids.add(id);
    return takeLease(id, about);
  };
  return ids;
}
