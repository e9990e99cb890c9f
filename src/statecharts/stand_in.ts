/**
 * A value to pass to a function of the program, to learn what that does whatever its argument is.
 *
 * @module
 */

/** Reads after which a stand-in throws, so that a loop over its fields ends. */
const READS_MAX = 10_000;

/** Each field and each result of a call is the stand-in again. It converts to 1, and yields no items. */
export function newStandIn(): never {
  let reads = 0;
  const standIn: unknown = new Proxy(() => {}, {
    apply: () => standIn,
    get(_, key): unknown {
      if (++reads > READS_MAX) throw new RangeError("Too many reads");
      if (key === Symbol.toPrimitive) return () => 1;
      return key === Symbol.iterator ? () => [].values() : standIn;
    },
  });
  return standIn as never;
}
