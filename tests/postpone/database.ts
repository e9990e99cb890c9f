/**
 * A real database for simulated nodes. Its calls take no simulated time, so leases and timeouts work as with a store in
 * memory.
 *
 * @module
 */
import { type DurableStore, PostgresStore } from "rookery/durable";
import { ON_SIMULATED_TIME } from "../../src/durable/store/abilities.ts";
import { intercepted } from "../support/store_link.ts";
import type { RealDatabase } from "./cluster.ts";

export class Database implements RealDatabase, AsyncDisposable {
  readonly #open: () => DurableStore;
  readonly #stores: DurableStore[] = [];
  readonly #calls = new Set<Promise<unknown>>();

  /** Takes the URL of a PostgreSQL, or a function that opens another store. */
  constructor(source: string | (() => DurableStore)) {
    this.#open = typeof source === "string"
      ? () => new PostgresStore(source)
      : source;
  }

  get isBusy(): boolean {
    return this.#calls.size > 0;
  }

  connect(): DurableStore {
    const store = this.#open();
    this.#stores.push(store);
    return intercepted(store, (call) => this.#track(call()), {
      [ON_SIMULATED_TIME]: true,
    });
  }

  async idle(): Promise<void> {
    await Promise.allSettled(this.#calls);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const store of this.#stores) await store[Symbol.asyncDispose]();
  }

  async #track(call: Promise<unknown>): Promise<unknown> {
    this.#calls.add(call);
    try {
      return await call;
    } finally {
      this.#calls.delete(call);
    }
  }
}
