/**
 * The mark of a store that is the target of a copy, until that copy has succeeded.
 *
 * @module
 */

/** A version in `durable_schema`. Earlier releases refuse it too, because they take it for that of a later one. */
export const UNFINISHED_COPY = 1_000_000;

export const UNFINISHED_REASON =
  'a copy into this store has not finished. Wait for "rookery durable copy", or run it again';
