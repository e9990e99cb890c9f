/**
 * Groups calls of a store, so that one query serves many actors and few queries wait for a connection.
 *
 * @module
 */
import { DataRefused } from "./append_rows.ts";

/** Keys in one query. With the largest states, its result has 64 MB. */
const KEYS_MAX = 256;

/**
 * Returns a function that looks up one key. Keys that arrive during a query go into the next one together, so a result is
 * never older than its call.
 */
export function groupReads<Key, Value>(
  read: (keys: readonly Key[]) => Promise<readonly Value[] | void>,
): (key: Key) => Promise<Value> {
  const waiting: [Key, PromiseWithResolvers<Value>][] = [];
  let isReading = false;

  /** A key that the store refuses fails alone. */
  const readGroup = async (group: typeof waiting): Promise<void> => {
    try {
      const values = await read(group.map(([key]) => key));
      group.forEach(([, done], at) => done.resolve(values?.[at] as Value));
    } catch (error) {
      if (error instanceof DataRefused && group.length > 1) {
        await readGroup(group.slice(0, group.length >> 1));
        await readGroup(group.slice(group.length >> 1));
      } else for (const [, done] of group) done.reject(error);
    }
  };

  const readAll = async (): Promise<void> => {
    isReading = true;
    await Promise.resolve(); // other calls of this turn join the group
    while (waiting.length > 0) await readGroup(waiting.splice(0, KEYS_MAX));
    isReading = false;
  };

  return (key) => {
    const done = Promise.withResolvers<Value>();
    waiting.push([key, done]);
    if (!isReading) void readAll();
    return done.promise;
  };
}
