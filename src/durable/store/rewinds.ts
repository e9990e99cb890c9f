/**
 * What a store does so that its nodes survive a database that goes back in time, as after a restore or the promotion of a
 * standby that was behind. Three rules keep a node's memory of the lost past out of the database:
 *
 * 1. A write fails if an earlier write that the store has acknowledged is gone.
 * 2. A write is rejected if it rests on reads from an earlier _life_ of the database. A life ends with each restart,
 *    promotion and restore, whether or not it has lost anything.
 * 3. Only the server that takes a node's writes answers its reads.
 *
 * src/durable/README.md lists all that a node holds, and what becomes of it in a new life.
 *
 * A store whose database can't be replaced under it has only one life, and compares the `basis` of each append instead.
 *
 * @module
 */
import type { Head } from "../../ports/coordination.ts";
import type { DurableStore } from "../../ports/store.ts";

/**
 * `life` counts the lives that this store has seen, while `name` is the same for all stores on the database. `isRewound` if a
 * write that the store had acknowledged is gone.
 */
export type LifeListener = (
  life: number,
  isRewound: boolean,
  name: string | undefined,
) => void;

/** Thrown for a write that rests on reads from an earlier life. Nothing was written. */
export class LifeEnded extends Error {
  constructor() {
    super("The database was restarted or replaced meanwhile");
  }
}

export interface Lives {
  /** Calls `listener` with the current life, and then with each new one before any write in it, until `signal` aborts. */
  watchLives(listener: LifeListener, signal: AbortSignal): Promise<void>;
}

export function hasLives(store: DurableStore): store is DurableStore & Lives {
  return (store as Partial<Lives>).watchLives !== undefined;
}

/** Whether a row that was read later can't have followed from the known one. */
export function contradicts(
  found: Pick<Head, "seq" | "stamp">,
  known: Head,
): boolean {
  return found.seq < known.seq ||
    found.seq === known.seq && found.stamp !== known.stamp;
}
