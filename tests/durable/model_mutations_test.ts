/**
 * Breaks one rule after the other, to check that the models notice. That takes a minute and says nothing about the product,
 * so it runs only with all seeds (`soak`), and after a change of the models.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import type { DurableStore } from "../../src/ports/store.ts";
import type { Commit, Head } from "../../src/ports/coordination.ts";
import { inFullRun, isFullRun } from "../support/sim_scenario.ts";
import { changed } from "../support/store_link.ts";
import { violationsOf } from "./model.ts";
import { applicationViolationsOf } from "./model_application.ts";
import type { Mutation, Weather } from "./model_cluster.ts";

/** The digest of the models with which these tests last passed. */
const CHECKED = "362b8ac28ddd19a2";

const digest = [
  "model.ts",
  "model_application.ts",
  "model_cluster.ts",
  "model_turns.ts",
].reduce(
  (hash, file) =>
    hash.update(Deno.readFileSync(new URL(file, import.meta.url))),
  createHash("sha256"),
).digest("hex").slice(0, 16);

const isDue = digest !== CHECKED || isFullRun;

Deno.test("the models are those that were checked", () => {
  assert.equal(
    digest,
    CHECKED,
    `If the other tests pass, set CHECKED to ${digest}`,
  );
});

/** Seeds within which the model must notice a broken rule. */
const SEEDS_MAX = 200;

/** Where a rule matters, unless it is in rough weather. */
const weathers: Readonly<Record<string, Weather>> = {
  "renewals don't count": "mild",
  "a node counts its own outage as the silence of others": "mild",
};

for (const [rule, mutation] of Object.entries(mutations())) {
  Deno.test(inFullRun(`the model notices that ${rule}`, isDue), async () => {
    for (let seed = 1; seed <= SEEDS_MAX; seed++) {
      if (
        (await violationsOf(seed, mutation, weathers[rule] ?? "rough")).length >
        0
      ) return;
    }
    assert.fail(`${SEEDS_MAX} seeds passed`);
  });
}

for (
  const [rule, [noticed, mutation]] of Object.entries(applicationMutations())
) {
  Deno.test(
    inFullRun(`the application's model notices that ${rule}`, isDue),
    async () => {
      for (let seed = 1; seed <= SEEDS_MAX; seed++) {
        if (noticed.test(`${await applicationViolationsOf(seed, mutation)}`)) {
          return;
        }
      }
      assert.fail(`${SEEDS_MAX} seeds passed`);
    },
  );
}

function applicationMutations(): Readonly<Record<string, [RegExp, Mutation]>> {
  return {
    "running work isn't counted": [/at once/, (store) =>
      changed(store, {
        readQueue: async (...given) => ({
          ...await store.readQueue(...given),
          running: new Map(),
        }),
      })],
    "reserved places aren't counted": [
      /too many ships/,
      (store) =>
        changed(store, {
          writeLedger: (name, version, text) =>
            store.writeLedger(
              name,
              version,
              JSON.stringify({
                ...JSON.parse(text),
                grants: JSON.parse(text).grants?.filter((
                  { id }: { id: string },
                ) => id),
              }),
            ),
        }),
    ],
    "an append in a reserved place ignores tickets": [
      /passed a ticket/,
      (store) =>
        changed(store, {
          append: (batch) =>
            store.append(batch.map(({ commit, ...rest }) => ({
              ...rest,
              commit: commit && { ...commit, unqueued: undefined },
            }))),
        }),
    ],
    "starts are forgotten": [
      /too often/,
      (store) =>
        changed(store, {
          writeLedger: (name, version, text) =>
            store.writeLedger(
              name,
              version,
              text.replace('"starts":', '"forgotten":'),
            ),
        }),
    ],
    "every write of a ledger wins": [
      /too /,
      (store) =>
        changed(store, {
          writeLedger: async (name, _, text) =>
            store.writeLedger(
              name,
              (await store.readLedger(name)).version,
              text,
            ),
        }),
    ],
    "attempts get new ids": [
      /different ids/,
      mutations()["work gets a new id after a crash"]!,
    ],
    "the creator is forgotten": [
      /wrong answer/,
      mutations()["answers are forgotten"]!,
    ],
    "failures are forgotten": [
      /\d attempts/,
      forgetting(({ machine }) => {
        for (const own of Object.values(machine?.failures ?? {})) own.count = 0;
      }),
    ],
    "interrupted work doesn't wait": [
      /lost its turn/,
      (store) =>
        changed(store, {
          findTickets: async (...given) => {
            const found = await store.findTickets(...given);
            const rows = await Promise.all(
              found.map(({ id }) => store.load(id)),
            );
            return found.filter(({ work }, at) =>
              !JSON.parse(rows[at]!.state).bookkeeping.tickets?.[work]?.lease
            );
          },
        }),
    ],
    "occurrences get lost": [/occurrences/, committing({ sent: undefined })],
    "new fields aren't filled in": [
      /index/,
      (store) =>
        changed(store, {
          findUnindexed: () => Promise.resolve({ ids: [], last: undefined }),
          // Only the indexer asks for terms.
          list: (query) =>
            query.withTerms ? Promise.resolve([]) : store.list(query),
        }),
    ],
  };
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
      const known = new Map<string, Head | undefined>();
      return changed(store, {
        readHeads: (ids) => Promise.resolve(ids.map((id) => known.get(id))),
        load: async (id) => {
          const actor = await store.load(id);
          known.set(id, actor?.head);
          return actor;
        },
      });
    },
    "work is not claimed": committing({ claims: false }),
    "events don't reach inboxes": committing({ sent: undefined }),
    "an event stays in its inbox": (store) => {
      let isFirst = true;
      return changed(store, {
        append: (batch) => {
          if (!isFirst || !batch.some(({ commit }) => commit?.consumed)) {
            return store.append(batch);
          }
          isFirst = false;
          return committing({ consumed: undefined })(store).append(batch);
        },
      });
    },
    "inboxes have no order": (store) =>
      changed(store, {
        readInboxes: async (...given) =>
          (await store.readInboxes(...given)).map((entries) =>
            entries.toReversed()
          ),
      }),
    "receipts are not stored": committing({ receipts: undefined }),
    "renewals don't count": (store) =>
      changed(store, {
        renewLease: async (...given) =>
          (await store.renewLease(...given)).map((lease) => ({
            ...lease,
            renewals: 0,
          })),
        endLease: (id) => store.endLease(id),
      }),
    "a node counts its own outage as the silence of others": Object.assign(
      (store: MemoryStore) => store,
      { afterFailures: hidingOutages },
    ),
    "a late revocation ends a lease that was renewed since": (store) => {
      const late: (() => void)[][] = [];
      return changed(store, {
        renewLease: (id, about) => {
          late.shift()?.forEach((arrive) => arrive());
          return store.renewLease(id, about);
        },
        endLease: async (id, renewals) => {
          if (renewals !== undefined) {
            await new Promise<void>((arrive) => (late[8] ??= []).push(arrive));
          }
          return await store.endLease(id);
        },
      });
    },
    "a revoked lease can claim work": (store) => {
      let unaware = 20;
      return changed(store, {
        // The claim brings the lease back, but no process sees it.
        append: async (batch) => {
          for (const { commit } of batch) {
            if (commit?.claims) await store.takeLease(commit.lease, "hidden");
          }
          return await store.append(batch);
        },
        // Its process learns of the revocation late, so that it claims more.
        renewLease: async (id, about) => {
          const all = (await store.renewLease("", about)).filter((lease) =>
            lease.about !== "hidden"
          );
          if (all.some((lease) => lease.id === id)) {
            await store.renewLease(id, about);
          } else if (unaware-- > 0) all.push({ id, about, renewals: 0 });
          return all;
        },
      });
    },
    "a node gives up its lease before it drains": (store) =>
      changed(store, {
        renewLease: async (id, about) => {
          if (!JSON.parse(about).isTaking) await store.endLease(id);
          return await store.renewLease(id, about);
        },
      }),
    "holders are ignored": (store) =>
      changed(store, {
        load: async (id) => {
          const actor = await store.load(id);
          return actor && { ...actor, head: { ...actor.head!, holder: null } };
        },
        append: async (batch) => {
          const heads = await store.readHeads(batch.map(({ id }) => id));
          return await store.append(batch.map((entry, at) => {
            const lease = heads[at]?.holder ?? entry.commit!.lease;
            return { ...entry, commit: { ...entry.commit!, lease } };
          }));
        },
      }),
    "a writer takes another one's append for its own": (store) => {
      const stamps = new Map<string, string>();
      return changed(store, {
        append: (batch) => {
          for (const { id, commit } of batch) stamps.set(id, commit!.stamp);
          // With the false stamp as its basis, no append would ever be accepted.
          return store.append(batch.map((each) => ({
            ...each,
            commit: { ...each.commit!, basis: undefined },
          })));
        },
        load: async (id) => {
          const actor = await store.load(id), stamp = stamps.get(id);
          // Only one read after an append lies. If all did, a replica that sees the true stamp elsewhere would reload for ever.
          stamps.delete(id);
          if (!actor || stamp === undefined) return actor;
          return { ...actor, head: { ...actor.head!, stamp } };
        },
      });
    },
    "a rejected append sends its events": (store) =>
      changed(store, {
        append: async (batch) => {
          const accepted = await store.append(batch);
          const rejected = batch.filter((_, at) => !accepted[at]);
          for (const { commit } of rejected) {
            for (const sent of commit!.sent ?? []) await store.addLetter(sent);
          }
          return accepted;
        },
      }),
    "leases are never revoked": (store) =>
      changed(store, { endLease: () => Promise.resolve(false) }),
    "restarts watch a dead lease from zero": (store) =>
      changed(store, {
        readLedger: () => Promise.resolve({ version: 0, text: null }),
      }),
    "stored silence is too long": (store) =>
      changed(store, {
        writeLedger: (name, version, text) =>
          store.writeLedger(name, version, text.replace(/:\d+/g, ":9000")),
      }),
    "processed messages are forgotten": forgetting(({ bookkeeping }) => {
      bookkeeping.senders = [];
      bookkeeping.answers = [];
    }),
    "answers are forgotten": forgetting(({ bookkeeping }) => {
      for (const sender of bookkeeping.senders) delete sender.answers;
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
    "interrupted work is not resumed": (store) =>
      changed(store, {
        findFree: async (...given) =>
          (await store.findFree(...given)).filter(({ dueAtMs }) => dueAtMs > 0),
      }),
  };
}

interface StoredRecord {
  readonly machine?: {
    timers: { dueAtMs: number }[];
    failures?: Record<string, { count: number }>;
    snapshot: { children: Record<string, { effectId?: string }> };
  };
  readonly bookkeeping: {
    senders: { answers?: unknown }[];
    answers: unknown[];
  };
}

/** Renewals and probes that fail seem to succeed, and to find that nobody else has renewed. */
function hidingOutages(store: MemoryStore): DurableStore {
  let leases: Awaited<ReturnType<MemoryStore["renewLease"]>> = [];
  // A revocation that has failed is repeated with each renewal, so that it may be the first call after the outage.
  let revoke = () => Promise.resolve(false);
  return changed(store, {
    renewLease: async (...given) => {
      await revoke();
      return leases = await store.renewLease(...given).catch(() => leases);
    },
    append: (batch) =>
      batch.length === 0 ? Promise.resolve([]) : store.append(batch),
    endLease: (...given) =>
      (revoke = () => store.endLease(...given).catch(() => false))(),
  });
}

/** Changes each commit. */
function committing(change: Partial<Commit>): Mutation {
  return (store) =>
    changed(store, {
      append: (batch) =>
        store.append(
          batch.map((entry) => ({
            ...entry,
            commit: { ...entry.commit!, ...change },
          })),
        ),
    });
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
