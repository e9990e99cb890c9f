/**
 * Serves subclasses of stores from before `Append` had a `commit`. They may copy the fields that they know, and drop it.
 *
 * @module
 */
import type { Commit } from "../../../ports/coordination.ts";
import type { Append } from "../../../ports/store.ts";

/** The leases that were taken through one store. */
export type Leases = ReadonlySet<string>;

/** The batches that nodes of this process are passing to `append`. */
export const underWay: Set<readonly Append[]> = new Set();

/**
 * Returns the commit of an append, also if a subclass has copied only the other fields.
 *
 * @throws {TypeError} If it could be one of several.
 */
export function commitOf(append: Append, leases: Leases): Commit | undefined {
  if (append.commit) return append.commit;
  const [original, other] = [...underWay].flat().filter((known) =>
    known.commit && leases.has(known.commit.lease) && known.id === append.id &&
    known.seq === append.seq &&
    known.writer === append.writer && known.status === append.status &&
    known.dueAtMs === append.dueAtMs
  );
  if (!other) return original?.commit;
  throw new TypeError(`Cannot store ${append.id}: pass on the field "commit"`);
}
