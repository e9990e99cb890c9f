/**
 * What a node may rely on in a store. A program can write its own, or extend one of Rookery's and override its methods.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";
import type {
  ListedLog,
  LogPage,
  LogQuery,
  PipeBatch,
  PipeResult,
} from "../format/logs.ts";

/** The key of a property that only Rookery's stores and their subclasses have. Its value is a {@link Make}. */
export const MAKE: unique symbol = Symbol("make");

export interface Make {
  readonly hasHistory: boolean;
  /** False if a subclass overrides the method. */
  readonly hasOwnLoad: boolean;
  readonly hasOwnAppend: boolean;
  readonly hasOwnCount: boolean;
}

export interface Abilities {
  /** Whether it is known to honour `unseen` and `unqueued`. Another `append` may drop them. */
  readonly checksUnseen: boolean;
  /** `history: 0` promises that no events are kept, and no command could read those of another store. */
  readonly keepsRefused: boolean;
  /** Another `load` may decrypt states. Without `sealText`, postponed events must then stay in them, or they would be plain text. */
  readonly takesBacklogRows: boolean;
  /** Whether an inbox can hold creations, so that an absent actor may have a creation waiting. */
  readonly takesCreations: boolean;
  /** Whether its `list` knows `anyOf`, `ids` and the order `changed`, unless an override drops them. */
  readonly listsAnyOf: boolean;
  /** Another `countMatches` may read only `terms`, and a count doesn't show that. */
  readonly countsAnyOf: boolean;
}

/**
 * What a store does for logs. It also honours `LoggedCommit.logs`, and empties the logs of an actor that is deleted.
 *
 * The three stores of `rookery/durable` have it. `tests/durable/log_conformance.ts` checks them.
 */
export interface LogStore {
  /** Each page shows one moment. Once the pages have `GROUP_CHARS`, the remaining queries get none. */
  readLogs(queries: readonly LogQuery[]): Promise<readonly LogPage[]>;
  /** Leaves the `seq` of the actors alone, but lists them as changed in the polls of other processes. */
  writeLogs(batches: readonly PipeBatch[]): Promise<readonly PipeResult[]>;
  /** Those with entries, by name and without the results of steps; at most `PAGE_ENTRIES`. */
  listLogs(id: string): Promise<readonly ListedLog[]>;
}

export interface ActorSample {
  readonly id: string;
  /** Of its row's state, in bytes. */
  readonly size: number;
  /** Its steps so far. */
  readonly steps: number;
}

export interface SamplePage {
  /** At least the largest actors of the page, and those that have changed last. */
  readonly actors: readonly ActorSample[];
  /** The id after which the next page starts; undefined at the end. */
  readonly last: string | undefined;
}

/** What Rookery's own stores can say about many actors at once. */
export interface Surveys {
  /** Returns some ids that have no holder and were due by this time, or have events in an inbox. Leaves out the types in `except`. */
  findOverdue(
    untilMs: number,
    except: readonly string[],
  ): Promise<readonly string[]>;
  sampleActors(type: string, after: string): Promise<SamplePage>;
}

/**
 * The key of a property by which a wrapper around a store in memory declares that its calls wait only for the simulated
 * clock, and never for real I/O. It is not part of the public API.
 */
export const ON_SIMULATED_TIME: unique symbol = Symbol("onSimulatedTime");

/** @param base The prototype of Rookery's class that `store` has or extends. */
export function makeOf(
  store: DurableStore,
  base: DurableStore,
  history: number,
): Make {
  return {
    hasHistory: history > 0,
    hasOwnLoad: store.load === base.load,
    hasOwnAppend: store.append === base.append,
    hasOwnCount: store.countMatches === base.countMatches,
  };
}

export function abilitiesOf(
  store: DurableStore & { readonly [MAKE]?: Make },
): Abilities {
  const make = store[MAKE];
  return {
    checksUnseen: make?.hasOwnAppend === true,
    keepsRefused: make?.hasHistory === true,
    takesBacklogRows: store.sealText !== undefined || make?.hasOwnLoad === true,
    takesCreations: make !== undefined,
    listsAnyOf: make !== undefined,
    countsAnyOf: make?.hasOwnCount === true,
  };
}

/** @throws {TypeError} If a subclass seems to encrypt states, and nothing else. */
export function refuseUnsealed(
  store: DurableStore & { readonly [MAKE]: Make },
): void {
  const { hasOwnLoad, hasOwnAppend } = store[MAKE];
  if (hasOwnLoad || hasOwnAppend || store.sealText) return;
  throw new TypeError(
    "This store overrides load and append, but replies and events are stored apart from states, and would be plain text. Add the methods sealText and unsealText. Texts that are stored already stay plain, so mark what you seal, and let unsealText return other texts unchanged. If the store encrypts nothing, let them return their argument",
  );
}

export function hasLogs(store: DurableStore): store is DurableStore & LogStore {
  return Boolean((store as Partial<LogStore>).writeLogs);
}

export function hasSurveys(
  store: DurableStore,
): store is DurableStore & Surveys {
  return (store as Partial<Surveys>).findOverdue !== undefined;
}

/** Whether a simulated clock can measure how long its calls take. Among Rookery's stores, only `MemoryStore` has `watchWriters`. */
export function runsOnSimulatedTime(store: DurableStore): boolean {
  const marked = store as { [ON_SIMULATED_TIME]?: boolean };
  return marked[ON_SIMULATED_TIME] === true || Boolean(store.watchWriters);
}
