/**
 * Opens the store that a setting names.
 *
 * @module
 */
import { PostgresStore } from "./postgres_store.ts";
import type { PostgresPool } from "./postgres_pool.ts";
import { SqliteStore } from "./sqlite_store.ts";
import type { DurableStore, StoreOptions } from "../../ports/store.ts";

/**
 * A path of a SQLite file, a URL that starts with `postgres://`, a pool of the npm package `pg`, or a store of your own.
 */
export type StoreSource = string | PostgresPool | DurableStore;

/** Opens a store. The caller must dispose of it. */
export async function openStore(
  source: StoreSource,
  options?: StoreOptions,
): Promise<DurableStore> {
  const store = storeOf(source, options);
  await store.open();
  return store;
}

/** Returns a store that is not open yet. */
export function storeOf(
  source: StoreSource,
  options?: StoreOptions,
): DurableStore {
  if (typeof source === "string") {
    return /^postgres(ql)?:\/\//.test(source)
      ? new PostgresStore(source, options)
      : new SqliteStore(source, options);
  }
  return "query" in source ? new PostgresStore(source, options) : source;
}
