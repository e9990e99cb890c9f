/**
 * The permissions to start limited work that wait for the next append of their actor.
 *
 * @module
 */
import type { Tickets } from "../actor/tickets.ts";

interface Permit extends PromiseWithResolvers<boolean> {
  readonly work: string;
  readonly lease: string;
  readonly queue: string;
}

export class Permits {
  readonly #all: Permit[] = [];
  /** How many of them the current turn knows. */
  #applied = 0;

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  /** Resolves to whether the work has started. Once this has settled, the permit starts nothing any more. */
  add(work: string, lease: string, queue: string): Promise<boolean> {
    const permit = { work, lease, queue, ...Promise.withResolvers<boolean>() };
    this.#all.push(permit);
    return permit.promise;
  }

  /** Admits the work that was permitted under `lease`. Returns whether there is any. */
  apply(tickets: Tickets | undefined, lease: string | undefined): boolean {
    this.#applied = this.#all.length;
    return this.#all.filter((permit) =>
      permit.lease === lease && tickets?.admit(permit.work, lease, permit.queue)
    ).length > 0;
  }

  /** The turn is stored, and its work has started. */
  settle(running: ReadonlyMap<string, unknown>): void {
    for (const { work, resolve } of this.#all.splice(0, this.#applied)) {
      resolve(running.has(work));
    }
    this.#applied = 0;
  }

  fail(error: unknown): void {
    for (const { reject } of this.#all.splice(0)) reject(error);
  }
}
