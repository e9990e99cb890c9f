/**
 * The idempotency keys of the durable work that runs in this process: each run's `effectId`, and the id of each running step.
 *
 * An ask with such a key is never refused for lack of time. Its work repeats it until it has an answer, and each `busy` would use
 * up one of the work's attempts, until its actor is parked.
 *
 * @module
 */

/** How many runs use each key. Two nodes in one process may run the same work during a failover. */
const uses = new Map<string, number>();

/** Finds each digest and each UUID in a text, also where they overlap. */
const keys = /(?=([\da-f]{32}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}))/g;

/** Adds a key. Call `removeWorkId` once when its work or step has ended. */
export function addWorkId(key: string): void {
  uses.set(key, (uses.get(key) ?? 0) + 1);
}

export function removeWorkId(key: string): void {
  const count = uses.get(key)!;
  if (count > 1) uses.set(key, count - 1);
  else uses.delete(key);
}

/** Whether the id of a request contains such a key. Work that asks several times adds a text of its own. */
export function isWorkId(id: string | undefined): boolean {
  if (typeof id !== "string" || uses.size === 0) return false;
  return uses.has(id) || id.matchAll(keys).some(([, key]) => uses.has(key!));
}
