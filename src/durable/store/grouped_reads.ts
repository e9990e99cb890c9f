/**
 * Groups calls of a store, so that one query serves many actors and few queries wait for a connection.
 *
 * @module
 */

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

  const readAll = async (): Promise<void> => {
    isReading = true;
    await Promise.resolve(); // other calls of this turn join the group
    while (waiting.length > 0) {
      const group = waiting.splice(0, KEYS_MAX);
      try {
        const values = await read(group.map(([key]) => key));
        group.forEach(([, done], at) => done.resolve(values?.[at] as Value));
      } catch (error) {
        for (const [, done] of group) done.reject(error);
      }
    }
    isReading = false;
  };

  return (key) => {
    const done = Promise.withResolvers<Value>();
    waiting.push([key, done]);
    if (!isReading) void readAll();
    return done.promise;
  };
}
