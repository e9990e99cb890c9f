/**
 * The store of a node's durable actors.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";

/** Stores of the program that are open. Several nodes of a process may share one. */
const opened = new WeakMap<DurableStore, Promise<void>>();

export class NodeStore {
  readonly #source: string | DurableStore | undefined;
  #store: DurableStore | undefined;

  /** `source` is a path, a URL, or a store that the program closes itself. */
  constructor(source: string | DurableStore | undefined) {
    this.#source = source;
  }

  /** @throws {Error} If the store can't be opened. */
  async open(): Promise<void> {
    const source = this.#source;
    if (source === undefined) return;
    if (typeof source === "string") {
      // Most nodes need neither SQLite nor PostgreSQL.
      const { openStore } = await import("./open_store.ts");
      this.#store = await openStore(source);
      return;
    }
    const opening = opened.get(source) ?? source.open();
    opened.set(source, opening);
    try {
      await opening;
    } catch (error) {
      opened.delete(source);
      throw error;
    }
    this.#store = source;
  }

  /** @throws {TypeError} If the node has none. */
  get store(): DurableStore {
    if (this.#store) return this.#store;
    throw new TypeError(
      "Cannot host durable actors without a store. Pass one to startNode: { durable: { store } }",
    );
  }

  /** Whether the node must close it. */
  get isOwn(): boolean {
    return this.#store !== undefined && typeof this.#source === "string";
  }

  async close(): Promise<void> {
    if (this.isOwn) await this.#store![Symbol.asyncDispose]();
  }
}
