/**
 * Runs a test of durable actors on each kind of store.
 *
 * @module
 */
import { type DurableStore, PostgresStore, SqliteStore } from "rookery/durable";
import { ON_SIMULATED_TIME } from "../../src/durable/store/simulated_time.ts";
import {
  Cluster,
  type ClusterOptions,
  type RealDatabase,
} from "../postpone/cluster.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { intercepted } from "../support/store_link.ts";

export function testStores(
  sentence: string,
  test: (cluster: Cluster) => Promise<void>,
  options: ClusterOptions = {},
): void {
  Deno.test(`${sentence} (memory)`, async () => {
    await using cluster = new Cluster("durable", options);
    await test(cluster);
  });
  Deno.test(`${sentence} (SQLite)`, async () => {
    const folder = await Deno.makeTempDir();
    try {
      await using database = new Database(() =>
        new SqliteStore(`${folder}/actors.db`)
      );
      await using cluster = new Cluster("durable", { ...options, database });
      await test(cluster);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
  const ignore = needs("postgres");
  Deno.test(`${sentence} (PostgreSQL)`, { ignore }, async () => {
    await using server = await PostgresServer.start();
    await using database = new Database(await server.newSchema());
    await using cluster = new Cluster("durable", { ...options, database });
    await test(cluster);
  });
}

/** Its calls take no simulated time. */
class Database implements RealDatabase, AsyncDisposable {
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
