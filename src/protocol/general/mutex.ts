/**
 * Runs asynchronous functions one at a time.
 *
 * @module
 */

export class Mutex {
  #last: Promise<unknown> = Promise.resolve();
  /** Functions that have not finished. */
  #count = 0;

  /** Runs `work` after all earlier calls, or at once if there are none. Settles as `work` does. */
  take<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#count++ === 0
      ? (async () => await work())()
      : this.#last.then(work);
    const end = () => void this.#count--;
    this.#last = result.then(end, end);
    return result;
  }
}
