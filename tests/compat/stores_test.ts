/**
 * Stores that were written for the second release: one from scratch, and subclasses. This file passes there, too.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ByKey, startNode } from "rookery";
import {
  type Append,
  type DurableStore,
  type ListQuery,
  MemoryStore,
  type PostgresPool,
  PostgresStore,
  SqliteStore,
  type StoredActor,
} from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

/** Keeps only the columns that the release had. */
class MapStore implements DurableStore {
  readonly rows = new Map<string, StoredActor>();

  async open(): Promise<void> {}
  async [Symbol.asyncDispose](): Promise<void> {}

  load(id: string): Promise<StoredActor | undefined> {
    return Promise.resolve(this.rows.get(id));
  }

  append(batch: readonly Append[]): Promise<boolean[]> {
    return Promise.resolve(batch.map(({ id, seq, state, dueAtMs, writer }) => {
      if (seq !== (this.rows.get(id)?.seq ?? 0)) return false;
      this.rows.set(id, { seq: seq + 1, state, dueAtMs, writer });
      return true;
    }));
  }

  due: DurableStore["due"] = (nowMs, _limit, after) =>
    Promise.resolve(
      [...after ? [] : this.rows].flatMap(([id, { dueAtMs, writer }]) =>
        dueAtMs !== null && dueAtMs <= nowMs ? [{ id, dueAtMs, writer }] : []
      ),
    );

  list = (_: ListQuery): Promise<never[]> => Promise.resolve([]);
  counts = (): Promise<never[]> => Promise.resolve([]);
  history = (): Promise<never[]> => Promise.resolve([]);
  done = (): Promise<never[]> => Promise.resolve([]);
}

/** Stores states as base64. */
class EncodingStore extends MemoryStore {
  override append(batch: readonly Append[]): Promise<readonly boolean[]> {
    return super.append(batch.map((it) => ({ ...it, state: btoa(it.state) })));
  }

  override async load(id: string): Promise<StoredActor | undefined> {
    const row = await super.load(id);
    return row && { ...row, state: atob(row.state) };
  }
}

// Only the type check reads these two.
export class FileStore extends SqliteStore {
  constructor(readonly file: string) {
    super(file, { history: 10 });
  }

  async close(): Promise<void> {
    await this[Symbol.asyncDispose]();
  }
}

export class TenantStore extends PostgresStore {
  constructor(readonly pool: PostgresPool, readonly schema: string) {
    super(pool, { history: 10 });
  }

  override list(query: ListQuery): ReturnType<DurableStore["list"]> {
    return super.list({ ...query, keyPrefix: this.schema });
  }
}

const door = createMachine({
  initial: "closed",
  states: {
    closed: { on: { open: "open" } },
    open: { after: { 60_000: "locked" } },
    locked: {},
  },
});

for (const Store of [MapStore, EncodingStore]) {
  Deno.test(`a timer in a ${Store.name} fires after a restart`, async () => {
    const sim = simulation({ seed: 1 });
    await using store: DurableStore = new Store();
    const start = async () => {
      const node = await sim.settle(
        startNode<{ door: ByKey<typeof door> }>(
          { name: "a@10.0.0.1", topologies: {}, durable: { store } },
          sim.host("10.0.0.1"),
          () => {},
        ),
      );
      node.host("door", door);
      return node;
    };

    const first = await start();
    await sim.settle(first.actor("door", "front").ask({ type: "open" }));
    await sim.settle(first.stop());
    const second = await start();
    await sim.advanceAsync(70_000);
    // Read before a request could wake the actor.
    assert.match((await store.load("door/front"))!.state, /"locked"/);
    await sim.settle(second.stop());
  });
}
