/**
 * Whether a store works, from the outcomes of what a node does with it.
 *
 * @module
 */
import { reasonOf } from "../../protocol/general/reason.ts";

/** What the node does with the store. Each is repeated until it succeeds. */
export type Use = "lease" | "append" | "poller" | "scanner";

/** The code in the cause of an error after which the store never works again. */
export const STORE_GONE = "store_gone";

export class StoreHealth {
  readonly #gone = Promise.withResolvers<void>();
  readonly #errors = new Map<Use, unknown>();
  readonly #listeners = new Set<() => void>();
  /** Whether anything has succeeded or failed yet. */
  isKnown = false;
  /** Whether it will never work again. */
  isGone = false;

  get isFailing(): boolean {
    return this.#errors.size > 0;
  }

  /** The latest error of the use that has been failing for the longest time. */
  get error(): unknown {
    return this.#errors.values().next().value;
  }

  /** Empty if nothing fails. */
  get reason(): string {
    return this.isFailing ? storeReason(this.error) : "";
  }

  fails(use: Use): boolean {
    return this.#errors.has(use);
  }

  failed(use: Use, error: unknown): void {
    this.#change(() => this.#errors.set(use, error));
    if (Object(error).cause?.code !== STORE_GONE) return;
    this.isGone = true;
    this.#gone.resolve();
  }

  /** Waits for the last writes of a node, unless they can't succeed. Tests often delete the store before they stop it. */
  unlessGone(writes: Promise<void>): Promise<void> {
    return Promise.race([writes, this.#gone.promise]);
  }

  succeeded(use: Use): void {
    this.#change(() => this.#errors.delete(use));
  }

  /** Calls `onChange` when the reason changes. Returns a function that stops this. */
  listen(onChange: () => void): () => void {
    this.#listeners.add(onChange);
    return () => this.#listeners.delete(onChange);
  }

  #change(edit: () => void): void {
    const { isKnown, isFailing, reason } = this;
    edit();
    this.isKnown = true;
    if (isKnown && isFailing === this.isFailing && reason === this.reason) {
      return;
    }
    for (const listener of [...this.#listeners]) listener();
  }
}

/** The text of a store's error. Leaves out a cause that its message quotes already. */
export function storeReason(error: unknown): string {
  if (!(error instanceof Error)) return reasonOf(error);
  const quoted = (error.cause as Error | undefined)?.message;
  return reasonOf(
    quoted !== undefined && error.message.includes(quoted)
      ? error.message
      : error,
  );
}
