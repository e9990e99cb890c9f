import assert from "node:assert/strict";
import type { MemoryStore } from "../../src/durable/store/memory_store.ts";
import type { DurableStore, StoredActor } from "../../src/ports/store.ts";
import { scenario } from "../support/sim_scenario.ts";
import { type Mutation, violationsOf } from "./model.ts";

scenario("durable actors lose nothing and do nothing twice", async (seed) => {
  assert.deepEqual(await violationsOf(seed), []);
}, { count: 300, known: [887417299] });

/** Seeds within which the model must notice a broken rule. */
const SEEDS_MAX = 200;

for (const [rule, mutation] of Object.entries(mutations())) {
  Deno.test(`the model notices that ${rule}`, async () => {
    for (let seed = 1; seed <= SEEDS_MAX; seed++) {
      if ((await violationsOf(seed, mutation)).length > 0) return;
    }
    assert.fail(`${SEEDS_MAX} seeds passed`);
  });
}

function mutations(): Readonly<Record<string, Mutation>> {
  return {
    "the store accepts every append": (store) =>
      changed(store, {
        append: async (batch) => {
          const latest = await Promise.all(batch.map(async (entry) => {
            const seq = (await store.load(entry.id))?.seq ?? 0;
            return { ...entry, seq };
          }));
          return await store.append(latest);
        },
      }),
    "answers don't wait for the store": (store) =>
      changed(store, {
        append: (batch) => {
          void store.append(batch);
          return Promise.resolve(batch.map(() => true));
        },
      }),
    "reads don't check for newer states": (store) => {
      const known = new Map<string, StoredActor>();
      return changed(store, {
        load: async (id) => {
          const actor = known.get(id) ?? await store.load(id);
          if (actor) known.set(id, actor);
          return actor;
        },
        append: async (batch) => {
          const accepted = await store.append(batch);
          batch.forEach((entry, at) => {
            const { id, seq } = entry;
            if (accepted[at]) known.set(id, { ...entry, seq: seq + 1 });
            else known.delete(id);
          });
          return accepted;
        },
      });
    },
    "processed messages are forgotten": forgetting(({ bookkeeping }) => {
      bookkeeping.senders = [];
      bookkeeping.answers = [];
    }),
    "answers are forgotten": forgetting(({ bookkeeping }) => {
      for (const sender of bookkeeping.senders) delete sender.answers;
    }),
    "messages to other actors are forgotten": forgetting(({ bookkeeping }) => {
      bookkeeping.outbox = [];
    }),
    "timers are forgotten": forgetting(({ machine }) => {
      // A missing delay would count as new, and start again.
      for (const timer of machine?.timers ?? []) timer.dueAtMs = 8e15;
    }),
    "work gets a new id after a crash": forgetting(({ machine }) => {
      for (const child of Object.values(machine?.snapshot.children ?? {})) {
        delete child.effectId;
      }
    }),
    "deleted actors forget what they have processed": forgetting((record) => {
      if (!record.machine) record.bookkeeping.senders = [];
    }),
    "different work gets the same id": forgetting(({ machine }) => {
      for (const child of Object.values(machine?.snapshot.children ?? {})) {
        child.effectId = "same";
      }
    }),
    "a new actor numbers its messages like a deleted one": forgetting(
      ({ machine, bookkeeping }) => {
        if (!machine) bookkeeping.lastSent = 0;
      },
    ),
    "interrupted work is not resumed": (store) =>
      changed(store, {
        due: async (...given) =>
          (await store.due(...given)).filter(({ dueAtMs }) => dueAtMs > 0),
      }),
  };
}

interface StoredRecord {
  readonly machine?: {
    timers: { dueAtMs: number }[];
    snapshot: { children: Record<string, { effectId?: string }> };
  };
  readonly bookkeeping: {
    senders: { answers?: unknown }[];
    answers: unknown[];
    outbox: unknown[];
    lastSent: number;
  };
}

/** Drops a part of each state that is loaded. */
function forgetting(drop: (record: StoredRecord) => void): Mutation {
  return (store) =>
    changed(store, {
      load: async (id) => {
        const actor = await store.load(id);
        if (!actor) return undefined;
        const record = JSON.parse(actor.state);
        drop(record);
        return { ...actor, state: JSON.stringify(record) };
      },
    });
}

/** A store of which some methods are replaced. */
function changed(
  store: MemoryStore,
  methods: Partial<DurableStore>,
): DurableStore {
  return new Proxy<DurableStore>(store, {
    get: (_store, key: keyof DurableStore) => {
      const method = methods[key] ?? (store as DurableStore)[key];
      return typeof method === "function" ? method.bind(store) : method;
    },
  });
}
