/**
 * How much of something each user holds.
 *
 * @module
 */

/** It has no entry for a user who holds nothing. Callers without a user, which is undefined, count only in `total`. */
export class Tally {
  total = 0;
  readonly #byUser = new Map<unknown, number>();

  of(user: unknown): number {
    return this.#byUser.get(user) ?? 0;
  }

  add(user: unknown, amount: number): void {
    this.total += amount;
    if (user === undefined) return;
    const sum = this.of(user) + amount;
    if (sum > 0) this.#byUser.set(user, sum);
    else this.#byUser.delete(user);
  }
}
