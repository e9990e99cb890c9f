/**
 * Tells two nodes with one name from a node that has restarted.
 *
 * Either way, a new incarnation replaces the connection of the old one. But only one that still runs comes back. It gets
 * its name again, and keeps it against all that were replaced, for as long as it stays connected.
 *
 * @module
 */

/** Replaced incarnations remembered for one name. For one more, the oldest is forgotten. */
const replacedMax = 256;

interface Holder {
  readonly creation: number;
  readonly replaced: readonly number[];
}

/** The incarnations of connected nodes, and those that they replaced. Changes in place. */
export class Namesakes {
  readonly #holders = new Map<string, Holder>();

  /** Records that an incarnation is connected. Returns whether it has come back after another replaced it. */
  connected(node: string, creation: number): boolean {
    const before = this.#holders.get(node);
    if (before?.creation === creation) return false;
    const replaced = before
      ? [...before.replaced, before.creation].slice(-replacedMax)
      : [];
    this.#holders.set(node, { creation, replaced });
    return replaced.includes(creation);
  }

  /** Whether an incarnation must leave the name to the connected one. */
  isRefused(node: string, creation: number): boolean {
    const holder = this.#holders.get(node);
    if (!holder || holder.creation === creation) return false;
    return holder.replaced.includes(creation) &&
      holder.replaced.includes(holder.creation);
  }

  /** Frees a name whose connection has ended without being replaced. */
  lost(node: string): void {
    this.#holders.delete(node);
  }
}
