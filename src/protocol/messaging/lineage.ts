/**
 * Lets the events of a client pass from one epoch of a saved actor to the next.
 *
 * A _lineage_ names the copies of a key that have followed each other without a loss, so that each has the lanes of those
 * before it. The epoch of such a copy is `lineage~own`. Clients don't look into it.
 *
 * @module
 */

export interface Lineage {
  readonly lineage: string;
  /** Whether the row shows that this copy runs. Until then, a crash leaves no trace, and the next copy gets the same lineage. */
  readonly hasClaimed: boolean;
}

/** Whether this is the epoch of a saved actor. */
export function hasLineage(epoch: string): boolean {
  return epoch.includes("~");
}

export function epochIn(of: Lineage | undefined, own: string): string {
  return of ? `${of.lineage}~${own}` : own;
}

/** Returns undefined if a copy may take an event that is `meant` for an epoch. Otherwise returns the one that the client must name. */
export function epochToName(
  epoch: string,
  meant: string,
  of: Lineage | undefined,
): string | undefined {
  const at = epoch.indexOf("~") + 1, own = epoch.slice(at);
  if (meant === own) return undefined;
  if (at === 0 || of?.hasClaimed === false) return own;
  return meant.startsWith(epoch.slice(0, at)) ? undefined : epoch;
}
