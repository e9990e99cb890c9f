/**
 * A fixed number of slots shared by users. Each user has a limit. When no slot is free, the user with the most loses
 * one to a user who has clearly fewer.
 *
 * @module
 */

/** Slots for long-lived things such as streams. */
export class FairSlots {
  readonly #limits: { readonly total: number; readonly perUser: number };
  /** Functions that end the use of a slot and free it, by user, oldest first. */
  readonly #taken = new Map<string, Set<() => void>>();
  #count = 0;

  constructor(limits: { readonly total: number; readonly perUser: number }) {
    this.#limits = limits;
  }

  /**
   * Takes a slot. Returns a function that frees it and may be called twice, or undefined if this user can't have one.
   * `end` is called when another user gets the slot. A privileged user always gets a first one.
   */
  take(
    user: string,
    end: () => void,
    isPrivileged = false,
  ): (() => void) | undefined {
    const { total, perUser } = this.#limits;
    const own = this.#taken.get(user)?.size ?? 0;
    if (own >= perUser) return undefined;
    // With a difference of one, the two users would take the slot from each other forever.
    const fewest = isPrivileged && own === 0 ? 1 : own + 2;
    if (this.#count >= total && !this.#evict(fewest)) return undefined;
    const slots = this.#taken.get(user) ?? new Set();
    this.#taken.set(user, slots);
    const evict = () => {
      free();
      end();
    };
    const free = () => {
      if (!slots.delete(evict)) return;
      this.#count--;
      if (slots.size === 0) this.#taken.delete(user);
    };
    slots.add(evict);
    this.#count++;
    return free;
  }

  /** Ends the oldest use of the user with the most slots, if that user has at least `fewest`. */
  #evict(fewest: number): boolean {
    const most = [...this.#taken.values()]
      .reduce((one, other) => other.size > one.size ? other : one);
    if (most.size < fewest) return false;
    const [oldest] = most;
    oldest!();
    return true;
  }
}
