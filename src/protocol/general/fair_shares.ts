/**
 * A bounded amount that users share, without a fixed limit for each: a user may hold as much as is left. One busy user
 * gets half of it. Two that grow together get a third each; one that comes later gets at most half of what is left.
 *
 * Choudhury and Hahne use this rule for switches ("Dynamic queue length thresholds", 1998).
 *
 * @module
 */

/** Mutable. */
export class FairShares {
  #left: number;
  readonly #held = new Map<string, number>();

  constructor(total: number) {
    this.#left = total;
  }

  /** Takes `amount` for a user. Returns false if the user may not have it. */
  take(user: string, amount: number): boolean {
    if (!this.allows(user, amount)) return false;
    this.charge(user, amount);
    return true;
  }

  allows(user: string, amount: number): boolean {
    return (this.#held.get(user) ?? 0) + amount <= this.#left;
  }

  /** Takes `amount` for a user, even beyond its share. */
  charge(user: string, amount: number): void {
    this.#held.set(user, (this.#held.get(user) ?? 0) + amount);
    this.#left -= amount;
  }

  /** Returns `amount` from a user. */
  release(user: string, amount: number): void {
    const held = (this.#held.get(user) ?? 0) - amount;
    if (held > 0) this.#held.set(user, held);
    else this.#held.delete(user);
    this.#left += amount;
  }
}
