import assert from "node:assert/strict";
import process from "node:process";
import type { Node } from "rookery";
import { fromDurable, MemoryStore } from "rookery/durable";
import {
  type AnyEventObject,
  assign,
  createMachine,
  emit,
  sendTo,
} from "xstate";
import { keyOf } from "../../src/durable/format/receipts.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { counter, Fleet, type FleetNode, keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

const DAY_MS = 24 * 3_600_000, MINUTE_MS = 60_000;
const forgets = { forgetDeletedAfterMs: DAY_MS };

const note = createMachine({
  context: { n: 0 },
  initial: "open",
  states: {
    open: {
      on: {
        add: {
          actions: [
            assign({ n: ({ context }) => context.n + 1 }),
            emit({ type: "added" }),
          ],
        },
        tell: {
          actions: sendTo(({ event }) => (event as AnyEventObject).to, {
            type: "add",
          }),
        },
        close: "closed",
      },
    },
    closed: { type: "final" },
  },
  output: ({ context }) => context.n,
});

/** Replicas whose clocks can jump, since a day of their rounds would take long. */
class Notes extends Fleet {
  aheadMs = 0;

  async host(options: object = forgets): Promise<FleetNode> {
    const started = await this.start({ hosts: false });
    started.node.host("note", note, options);
    await this.pass(2_000);
    return started;
  }

  constructor(isConnected = false, store?: MemoryStore) {
    super(isConnected, store);
    const host = this.sim.host.bind(this.sim);
    this.sim.host = (...given) => {
      const world = host(...given), { clock } = world;
      const nowMs = () => clock.nowMs() + this.aheadMs;
      const wallMs = (atMs = nowMs()) => clock.wallMs(atMs);
      const { setTimeout, clearTimeout } = clock;
      return {
        ...world,
        clock: {
          wallMs,
          nowMs,
          setTimeout: setTimeout.bind(clock),
          clearTimeout: clearTimeout.bind(clock),
        } as never,
      };
    };
  }

  /** Moves both clocks on, and waits for a round of the cleaner. */
  async later(ms = DAY_MS): Promise<void> {
    this.aheadMs += ms;
    await this.pass(MINUTE_MS + 1_000);
  }

  async add(node: Node, key = "a", id?: string): Promise<number> {
    const asked = node.actor("note", key).ask({ type: "add" }, { id } as never);
    return (await this.sim.settle(asked)).context.n;
  }

  delete(node: Node, key = "a"): Promise<void> {
    return this.sim.settle(node.actor("note", key).delete());
  }

  async has(id = "note/a"): Promise<boolean> {
    return await this.store.load(id) !== undefined;
  }
}

Deno.test("a simulated node that nobody calls doesn't skip the time to forget", async () => {
  await using all = new Replicas();
  const node = await all.start();
  node.host("note", note, { forgetDeletedAfterMs: 1.5 * DAY_MS });
  await all.sim.settle(node.actor("note", "a").create());
  await all.sim.settle(node.actor("note", "a").delete());
  await all.sim.advanceAsync(1.5 * DAY_MS + 2 * MINUTE_MS);
  assert.equal(await all.store.load("note/a"), undefined);
});

Deno.test("a deleted actor is forgotten after its time, and a later repetition counts as new", async () => {
  await using all = new Replicas();
  const node = await all.start();
  node.host("note", note, { forgetDeletedAfterMs: 7.5 * DAY_MS });
  node.host("kept", note);
  const add = () =>
    all.sim.settle(node.actor("note", "a").ask({ type: "add" }, { id: "1" }));
  await add();
  await all.sim.settle(node.actor("kept", "a").create());
  await all.sim.advanceAsync(30 * DAY_MS);
  for (const type of ["note", "kept"]) {
    await all.sim.settle(node.actor(type, "a").delete());
  }
  await all.sim.advanceAsync(7.5 * DAY_MS - MINUTE_MS);
  await assert.rejects(add, /was deleted/);
  await all.sim.advanceAsync(3 * MINUTE_MS);
  assert.equal(await all.store.load("note/a"), undefined);
  assert.ok(await all.store.load("kept/a"));
  assert.equal((await add()).context.n, 1);
});

Deno.test("forgetDeletedAfterMs is at least a day, and needs a store that can forget", async () => {
  await using all = new Replicas();
  const node = await all.start();
  for (const wrong of [0, DAY_MS - 1, NaN, "7d", null]) {
    assert.throws(
      () => node.host("note", note, { forgetDeletedAfterMs: wrong as never }),
      /forgetDeletedAfterMs: expected at least one day/,
    );
  }
  node.host("note", note, { forgetDeletedAfterMs: Infinity });
  await all.sim.advanceAsync(2 * MINUTE_MS);
  assert.deepEqual(all.reported("store_warning"), []);
  const plain = await all.start(minimalStore(new MemoryStore()));
  assert.throws(() => plain.host("note", note, forgets), /can't forget/);
});

Deno.test("an actor isn't forgotten before its outbox is empty, and the next one with its key numbers its events higher", async () => {
  const fleet = new Notes(true);
  const { node } = await fleet.host();
  const tell = async (count: number) => {
    for (const _ of keysUpTo(count)) {
      const to = node.actor("tally", "1").ref;
      await fleet.sim.settle(node.actor("note", "a").ask({ type: "tell", to }));
    }
    await fleet.delete(node);
  };
  await tell(3);
  await fleet.later(3 * DAY_MS);
  assert.ok(await fleet.has());
  const far = await fleet.start({
    hosts: false,
    durable: { store: new MemoryStore() },
  });
  far.node.host("tally", counter);
  await fleet.pass(10_000);
  for (const _ of keysUpTo(2)) {
    await fleet.later();
    assert.ok(!await fleet.has());
    await tell(3);
    await fleet.pass(2_000);
  }
  const tally = await fleet.sim.settle(far.node.actor("tally", "1").snapshot());
  assert.equal(tally.context.n, 9);
});

Deno.test("subscribers and listeners follow a key through its forgetting", async () => {
  const fleet = new Notes();
  const options = { ...forgets, requireCreate: true };
  const [one, other] = [await fleet.host(options), await fleet.host(options)];
  const actor = other.node.actor("note", "a");
  let heard = 0;
  actor.on("added", () => heard++, { onMissed: () => {} });
  for (const count of [5, 1]) {
    await fleet.sim.settle(one.node.actor("note", "a").create());
    const subscription = actor.subscribe(() => {});
    for (const _ of keysUpTo(count)) await fleet.add(one.node);
    await fleet.pass(2_000);
    assert.equal(actor.getSnapshot().context.n, count);
    subscription.unsubscribe();
    await fleet.delete(one.node);
    await fleet.later();
    assert.ok(!await fleet.has());
  }
  assert.equal(heard, 6);
});

Deno.test("an append that a paused replica sends after the forgetting doesn't touch the next actor with that key", async () => {
  const store = new MemoryStore(), held: (() => void)[] = [];
  const pause = { isOn: false };
  const fleet = new Notes(
    false,
    intercepted(store, async (call, method, [batch]) => {
      if (method === "append" && pause.isOn && (batch as []).length > 0) {
        pause.isOn = false;
        await new Promise<void>((resume) => held.push(resume));
      }
      return await call();
    }) as MemoryStore,
  );
  const [paused, other] = [await fleet.host(), await fleet.host()];
  const creator = await fleet.host();
  await fleet.add(paused.node);
  await fleet.add(paused.node);
  for (const [key, { node }] of Object.entries({ a: paused, new: creator })) {
    pause.isOn = true;
    node.actor("note", key).send({ type: "add" });
    await fleet.until(() => !pause.isOn);
  }
  for (const key of ["a", "new", "new", "new"]) {
    await fleet.add(other.node, key);
  }
  await fleet.delete(other.node);
  await fleet.delete(other.node, "new");
  const highest = (await store.load("note/new"))!.seq;
  await fleet.later();
  assert.ok(!await fleet.has() && !await fleet.has("note/new"));
  // It has had as many appends as the state that the paused replica knows.
  await fleet.sim.settle(other.node.actor("note", "a").create());
  await fleet.add(other.node);
  for (const resume of held) resume();
  await fleet.pass(2_000);
  // Its event counts as new.
  assert.equal(await fleet.add(other.node), 3);
  assert.ok((await store.load("note/new"))!.seq > highest);
});

Deno.test("deleted children are forgotten, and so is their parent", async () => {
  const fleet = new Notes();
  const { node } = await fleet.host();
  const actors = { note: fromDurable("note") };
  const parent = createMachine({ invoke: { src: "note" } }, { actors });
  node.host("parent", parent, forgets);
  await fleet.sim.settle(node.actor("parent", "1").create());
  await fleet.pass(2_000);
  const [child] = (await node.list("note")).actors;
  await fleet.sim.settle(node.actor("parent", "1").delete());
  await fleet.pass(2_000);
  await fleet.later();
  assert.ok(!await fleet.has("parent/1"));
  assert.ok(!await fleet.has(`note/${child!.key}`));
});

Deno.test("an event in the inbox creates its actor at once on a replica that doesn't know the floor yet", async () => {
  const fleet = new Notes();
  const { node } = await fleet.host({});
  await fleet.add(node);
  await (fleet.store as MemoryStore).forget([], 5_000);
  const to = node.actor("note", "b").ref;
  await fleet.sim.settle(node.actor("note", "a").ask({ type: "tell", to }));
  await fleet.pass(100);
  assert.equal((await fleet.store.load("note/b"))?.seq, 5_001);
});

for (const isRecreated of [false, true]) {
  Deno.test(`result() rejects if its actor is deleted (created again: ${isRecreated})`, async () => {
    const fleet = new Notes();
    const all = [await fleet.host({}), await fleet.host({})];
    const { node } = all[0]!;
    const results = () =>
      Promise.allSettled(all.map((on) => on.node.actor("note", "a").result()));
    await fleet.add(node);
    const first = results();
    await fleet.pass(1_000);
    await fleet.delete(node);
    if (isRecreated) await fleet.add(node);
    for (const { reason } of await fleet.sim.settle(first) as never[]) {
      assert.match(
        String(reason),
        /note\/a was deleted before it had finished/,
      );
    }
    // An earlier deletion doesn't count.
    const second = results();
    await fleet.pass(1_000);
    await fleet.add(node);
    await fleet.sim.settle(node.actor("note", "a").ask({ type: "close" }));
    const value = isRecreated ? 2 : 1;
    assert.deepEqual(
      await fleet.sim.settle(second),
      Array(2).fill({ status: "fulfilled", value }),
    );
  });
}

/** `ROOKERY_SEEDS=200` runs more. */
const SEEDS = isFullRun ? 16 : Number(process.env.ROOKERY_SEEDS ?? 2);

Deno.test("whatever is forgotten, no event is lost or counted twice, and the versions of a key only grow", async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    let state = seed * 7919;
    const below = (count: number) =>
      (state = state * 48271 % 0x7fffffff) % count;
    const store = new MemoryStore(), versions = new Map<string, number>();
    const falls: string[] = [];
    const fleet = new Notes(
      seed % 2 === 0,
      intercepted(store, async (call, method, [batch]) => {
        if (String(method) === "forget" && below(4) === 0) {
          throw new Error("lost");
        }
        const result = await call();
        if (method !== "append") return result;
        for (const [at, { id }] of (batch as { id: string }[]).entries()) {
          if (!(result as boolean[])[at]) continue;
          const { seq } = (await store.load(id))!;
          if (seq <= (versions.get(id) ?? 0)) falls.push(id);
          versions.set(id, seq);
        }
        if (below(10) === 0) throw new Error("answer lost");
        return result;
      }) as MemoryStore,
    );
    const all = [await fleet.host(), await fleet.host()];
    // So many new actors make a replica guess that the next one is new.
    const keys = keysUpTo(20), counts = keys.map(() => 0);
    for (let step = 0; step < 60; step++) {
      const { node } = all[below(2)]!, kind = below(12);
      const chosen = below(3) === 0 ? keys : [keys[below(3)]!];
      if (kind === 0) await fleet.later(below(3) * DAY_MS / 2);
      for (const key of kind === 0 ? [] : chosen) {
        if (kind < 5) {
          await fleet.delete(node, key);
          counts[+key] = 0;
        } else {
          const n = await fleet.add(node, key);
          assert.equal(n, ++counts[+key]!, `seed ${seed}`);
        }
      }
    }
    for (const key of keys) await fleet.delete(all[0]!.node, key);
    for (
      let day = 0;
      day < 9 && (await store.readHeads([...versions.keys()])).some(Boolean);
      day++
    ) {
      await fleet.later();
    }
    assert.deepEqual(falls, [], `seed ${seed}`);
    const heads = await store.readHeads([...versions.keys()]);
    assert.ok(!heads.some(Boolean), `seed ${seed}`);
  }
});

Deno.test("a recipient keeps nothing of a forgotten actor whose event came through its outbox", async () => {
  const fleet = new Notes();
  const { node } = await fleet.host();
  const to = node.actor("tally", "1").ref;
  await fleet.sim.settle(node.actor("note", "a").ask({ type: "tell", to }));
  node.host("tally", counter);
  await fleet.pass(5_000);
  await fleet.delete(node);
  await fleet.later();
  const { state } = (await fleet.store.load("tally/1"))!;
  assert.deepEqual(
    [await fleet.has(), state.includes("note/a")],
    [false, false],
  );
  const key = keyOf({ from: "note/a" });
  assert.deepEqual(await fleet.store.readReceipts!([["tally/1", key]]), [
    undefined,
  ]);
});
