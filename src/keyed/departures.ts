/**
 * The copies on a host that belong to one other host, and the listings that tell that host which of its keys are still here.
 *
 * @module
 */
import type { Listing } from "../protocol/keyed/hosts.ts";
import type { Copy } from "./copy.ts";

/** Limit of the keys in one listing. */
const LISTED_MAX = 5_000;

export class Departures {
  /** The copies whose actor still runs. One that is found working goes to the end, so that all get their turn. */
  readonly running: Set<Copy> = new Set();
  readonly packed: Set<Copy> = new Set();
  /** The copies for which callers wait at the other host. They are packed first. */
  readonly wanted: Set<Copy> = new Set();
  /** The changes that no listing has contained yet: for each key, whether this host has it now. */
  readonly #changes = new Map<string, boolean>();
  #isFirst = true;

  get size(): number {
    return this.running.size + this.packed.size;
  }

  /** Whether the listings so far cover all changes. */
  get isListed(): boolean {
    return this.#changes.size === 0 && !this.#isFirst;
  }

  add(copy: Copy): void {
    (copy.recipient ? this.running : this.packed).add(copy);
    this.#changes.set(copy.id, true);
  }

  delete(copy: Copy): void {
    this.wanted.delete(copy);
    if (this.running.delete(copy) || this.packed.delete(copy)) {
      this.#changes.set(copy.id, false);
    }
  }

  /** Starts the list anew, for a host that may have missed a part. */
  relist(): void {
    this.#isFirst = true;
    this.#changes.clear();
    for (const copies of [this.running, this.packed]) {
      for (const { id } of copies) this.#changes.set(id, true);
    }
  }

  /** Returns the next changes, and forgets them. If they don't reach the other host, call `relist`. */
  nextListing(): Listing {
    const added: string[] = [], removed: string[] = [], isFirst = this.#isFirst;
    this.#isFirst = false;
    for (const [id, isHeld] of this.#changes) {
      if (added.length + removed.length === LISTED_MAX) break;
      (isHeld ? added : removed).push(id);
      this.#changes.delete(id);
    }
    return { isFirst, added, removed };
  }
}
