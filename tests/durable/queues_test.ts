import assert from "node:assert/strict";
import type { DurableStore, WorkPolicy } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";

const DAY = 24 * 3_600_000;

/** The key of an entry is its account, a hyphen and its number. */
const perAccount = {
  key: ({ input }: { input: unknown }) => `${input}`.split("-")[0]!,
};

class Entries extends Replicas {
  readonly started: string[] = [];

  async host(book: WorkPolicy | undefined, ms: number, store?: DurableStore) {
    const work = fromPromise<void, string>(({ input }) => {
      this.started.push(input);
      return new Promise((done) => this.sim.clock.setTimeout(done, ms));
    });
    const machine = createMachine(
      {
        context: ({ input }) => ({ key: input }),
        initial: "booking",
        states: {
          booking: {
            invoke: {
              src: "book",
              input: ({ context }) => context.key,
              onDone: "booked",
            },
          },
          booked: {},
        },
      },
      { actors: { book: work } },
    );
    const node = await this.start(store);
    node.host("entry", machine, { work: { book } } as never);
    await this.sim.advanceAsync(600);
    return node;
  }

  /** Starts a replica, and gives it entries. Forgets those that start at once. */
  async fill(book: WorkPolicy, ms: number, keys: readonly string[]) {
    const node = await this.host(book, ms);
    for (const key of keys) {
      await this.sim.settle(node.actor("entry", key).create(key));
    }
    await this.sim.advanceAsync(100);
    this.started.length = 0;
    return node;
  }
}

for (const end of ["stops", "is killed"]) {
  for (
    const [limit, policy] of Object.entries({
      "of its key": { perKey: { ...perAccount, concurrency: 1 } },
      "of its queue": { concurrency: 1 },
    })
  ) {
    Deno.test(`work whose replica ${end} stays at the front ${limit}`, async () => {
      await using all = new Entries();
      const keys = ["a-0", "b-0", "a-1", "b-1"];
      const old = await all.fill(policy, DAY, keys);
      // The queue must not rely on the search for due actors to be faster.
      const slow = intercepted(
        all.store,
        (call, method) => method === "findFree" ? Promise.resolve([]) : call(),
      );
      await all.host(policy, 50, slow);
      if (end === "stops") await all.sim.settle(old.stop());
      else all.kill(old);
      await all.sim.advanceAsync(10_000);
      assert.deepEqual(
        all.started.map((key) => key[2]).join(""),
        "0011",
        `${all.started}`,
      );
    });
  }
}

const daily = { count: 2, perMs: DAY }, fast = { count: 2, perMs: 100 };
const six = keysUpTo(6).map((n) => `a-${n}`);

for (
  const [change, [before, after]] of Object.entries({
    "a shorter rate": [{ rate: daily }, { rate: fast }],
    "a shorter rate for each key": [
      { perKey: { ...perAccount, rate: daily } },
      { perKey: { ...perAccount, rate: fast } },
    ],
    "a higher count": [{ rate: daily }, { rate: { ...daily, count: 6 } }],
    "a concurrency in place of a rate": [{ rate: daily }, { concurrency: 1 }],
    "the removal of a rate": [{ rate: daily }, undefined],
  } as Record<string, [WorkPolicy, WorkPolicy | undefined]>)
) {
  for (const isReleased of [false, true]) {
    Deno.test(`${change} applies within seconds (ledger of an earlier release: ${isReleased})`, async () => {
      await using all = new Entries();
      await all.sim.settle((await all.fill(before, 10, six)).stop());
      const { version, text } = await all.store.readLedger("entry/book");
      const { perMs: _, ...released } = JSON.parse(text!);
      if (isReleased) {
        const text = JSON.stringify(released);
        await all.store.writeLedger("entry/book", version, text);
      }
      await all.host(after, 10);
      await all.sim.advanceAsync(4_000);
      assert.deepEqual(all.started, six.slice(2));
    });
  }
}

Deno.test("a longer rate counts the starts that the former one knew", async () => {
  await using all = new Entries();
  const old = await all.fill({ rate: { count: 2, perMs: 5_000 } }, 10, six);
  await all.sim.settle(old.stop());
  await all.host({ rate: { count: 3, perMs: 60_000 } }, 10);
  await all.sim.advanceAsync(55_000);
  assert.deepEqual(all.started, ["a-2"]);
});

Deno.test("a new perKey applies to the work that waits already", async () => {
  await using all = new Entries();
  const keys = ["a-0", "a-1", "a-2", "b-0", "b-1", "c-0"];
  await all.sim.settle((await all.fill({ concurrency: 1 }, DAY, keys)).stop());
  await all.host({ perKey: { ...perAccount, concurrency: 1 } }, DAY);
  await all.sim.advanceAsync(4_000);
  assert.deepEqual(all.started.sort(), ["a-0", "b-0", "c-0"]);
});

Deno.test("a removed limit ends when its last replica begins to drain", async () => {
  await using all = new Entries();
  const old = await all.fill({ concurrency: 1 }, DAY, six);
  await all.host(undefined, 10);
  await all.sim.advanceAsync(3_000);
  assert.deepEqual(all.started, []);
  void old.stop();
  await all.sim.advanceAsync(2_000);
  assert.deepEqual(all.started, six.slice(1));
});
