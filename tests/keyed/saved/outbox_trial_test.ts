/**
 * Bursts of events between keys, over slow links and with a slow store, while senders and recipients are deleted and hosts
 * come and go. Some hosts can't run the recipients' states. No process dies, so each event of an acknowledged step must arrive
 * once, and in order.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { assign, createMachine, enqueueActions } from "xstate";
import { alsoFrozen } from "../../freeze/also_frozen.ts";
import { isFullRun } from "../../support/sim_scenario.ts";
import { Dice } from "../moves_trial/dice.ts";
import { delayBy } from "../../support/store_link.ts";
import { intercept } from "./faults.ts";
import { keysUpTo, SavingNodes } from "./nodes.ts";

const ROUNDS = 12, KEYS = keysUpTo(4), BOOKS = ["tally", "ledger"];

const sender = createMachine({
  on: {
    burst: {
      actions: enqueueActions(({ event: { key, numbers }, enqueue }: any) => {
        for (const n of numbers) {
          for (const type of [...BOOKS, "slate"]) {
            enqueue.sendTo(refTo(type, key), { type: "note", key, n });
          }
        }
      }),
    },
  },
});

const book = createMachine({
  context: { numbers: [] as number[] },
  initial: "open",
  states: { open: {} },
  on: {
    note: {
      actions: assign({
        numbers: ({ context, event }) => [...context.numbers, event.n],
      }),
    },
  },
});

const incompatible = createMachine({ initial: "other", states: { other: {} } });

alsoFrozen("events between keys arrive once and in order", async (seed) => {
  await using all = new SavingNodes(seed);
  const { below, chance, pick } = new Dice(`outbox ${seed}`);
  const options = {
    store: { everyMs: pick([50, 60_000]) },
    idleMs: pick([100, 60_000]),
  };
  const storeMs = pick([1, 30, 150]);
  all.sim.network.setConditions({ delayMsMax: pick([1, 30]) });
  for (const method of ["load", "append"]) {
    intercept(
      all,
      method,
      (call) => delayBy(all.sim.clock, below(storeMs))(call),
      Infinity,
    );
  }
  const hosts: any[] = [], sent = KEYS.map((): number[] => []);
  // A slate is deleted often, so its events are recorded outside its state.
  const noted = KEYS.map((): number[] => []);
  const slate = createMachine({
    on: {
      note: {
        actions: ({ event }) => noted[KEYS.indexOf(event.key)]!.push(event.n),
      },
    },
  });
  const join = async (books?: unknown): Promise<void> => {
    const node = await all.withStore();
    node.host("room", sender, options);
    node.host("slate", slate, options);
    if (books) {
      node.host("tally", books, options);
      node.host("ledger", books);
    }
    hosts.push(node);
  };
  const stop = (count: number): Promise<unknown> =>
    all.settle(Promise.all(hosts.splice(0, count).map((node) => node.stop())));
  const machines: unknown[] = [book];
  if (chance(0.5)) {
    machines.push(incompatible);
    await join(book);
    for (const [at, key] of KEYS.entries()) {
      sent[at]!.push(0);
      noted[at]!.push(0);
      for (const type of BOOKS) {
        await all.settle(hosts[0].actor(type, key).ask({ type: "note", n: 0 }));
      }
    }
  }
  for (let round = 0; round < ROUNDS; round++) {
    if (hosts.length === 0 || hosts.length < 3 && chance(0.5)) {
      await join(chance(0.6) ? pick(machines) : undefined);
    }
    await all.settle(Promise.all(KEYS.map(async (key, at) => {
      const actor = pick(hosts).actor("room", key), own = sent[at]!;
      const numbers = Array.from(
        { length: pick([0, 1, 20]) },
        (_, n) => own.length + n,
      );
      if (numbers.length > 0) await actor.ask({ type: "burst", key, numbers });
      own.push(...numbers);
      await Promise.all([
        chance(0.4) && actor.delete(),
        chance(0.5) && pick(hosts).actor("slate", key).delete(),
      ]);
      if (chance(0.3)) await actor.snapshot();
    })));
    await all.pass(pick([0, 0, 20, 700]));
    await stop(pick([0, 0, 1, 3]));
  }
  if (machines.length > 1) await stop(hosts.length);
  await join(book);
  await all.pass(20_000);
  for (const [at, key] of KEYS.entries()) {
    assert.equal(
      noted[at]!.join(),
      sent[at]!.join(),
      `slate/${key} has had ${noted[at]}`,
    );
    for (const type of BOOKS) {
      const { context } = await all.settle<any>(
        hosts[0].actor(type, key).snapshot(),
      );
      assert.equal(
        context.numbers.join(),
        sent[at]!.join(),
        `${type}/${key} has ${context.numbers}`,
      );
    }
  }
  // A row whose events have all arrived may wait for the next scan, which skips a key that a read has loaded.
  await all.sim.advanceAsync(options.idleMs);
  await all.pass(30_000);
  await stop(hosts.length);
  for (const key of KEYS) {
    assert.doesNotMatch(
      (await all.settle<any>(all.store.load(`room/${key}`))).state,
      /note/,
    );
  }
  assert.deepEqual([all.losses, all.seen("message_dropped")], [[], []]);
}, { count: isFullRun ? 32 : 16, known: [2357797425] });

alsoFrozen(
  "overdue senders that fill their hosts reach their recipients",
  async (seed) => {
    await using all = new SavingNodes(seed);
    const { pick } = new Dice(`crowd ${seed}`);
    const keysMax = pick([2, 5]), keys = keysUpTo(5 * keysMax);
    const types = pick([["room"], ["room", "hall"]]), sums = pick([1, 10]);
    const sent: string[] = [], noted: string[] = [];
    const machine = createMachine({
      context: { to: "", key: "", name: "" },
      initial: "open",
      on: { note: { actions: ({ event }) => noted.push(event.name) } },
      states: {
        open: {
          on: {
            plan: {
              target: "waiting",
              actions: assign(({ event }) => event.plan),
            },
          },
        },
        waiting: { after: { 60_000: "sent" } },
        sent: {
          entry: enqueueActions((
            { context: { to, key, name }, enqueue }: any,
          ) => enqueue.sendTo(refTo(to, key), { type: "note", name })),
        },
      },
    });
    const host = (node: any): void => {
      for (const type of types) {
        node.host(type, machine, {
          store: { everyMs: 50 },
          keysMax,
        });
      }
    };
    const first = await all.withStore();
    host(first);
    for (const [at, type] of types.entries()) {
      for (const key of keys) {
        const name = `${type}/${key}`;
        const plan = {
          to: types.at(at - 1),
          key: `sum${sent.push(name) % sums}`,
          name,
        };
        await all.settle(first.actor(type, key).ask({ type: "plan", plan }));
      }
    }
    await all.settle(first.stop());
    await all.pass(60_000);
    const nodes = [];
    for (let left = pick([1, 2]); left > 0; left--) {
      nodes.push(
        await all.withStore(),
      );
    }
    nodes.forEach(host);
    for (
      let left = 60;
      left > 0 && noted.length < sent.length;
      left--
    ) await all.pass(10_000);
    assert.deepEqual(noted.sort(), sent.sort());
  },
  { count: 6 },
);
