/** Processes that die again and again, on a simulated clock. Innocent work must come back, and only poison is parked. */
import assert from "node:assert/strict";
import { fromDurable, MemoryStore, type WorkPolicy } from "rookery/durable";
import { simulation } from "rookery/sim";
import { fromCallback, setup } from "xstate";
import { findHeldBack, retryOf } from "../../src/durable/operate/retry.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import { sampleOf, sceneSeed, someOf } from "../support/sim_scenario.ts";
import { mortalStore } from "../support/store_link.ts";
import { counter, keysUpTo } from "./fleet.ts";

/** One process after the other on a store, with feeds whose work never ends. */
class CrashLoop {
  readonly sim = simulation({ seed: sceneSeed });
  readonly store = new MemoryStore();
  /** The time after which a feed kills its process, by key. */
  readonly poisonMs = new Map<string, number>();
  /** The keys of the feeds that have started in the latest process. */
  readonly running = new Set<string>();
  policy: WorkPolicy = {};
  node!: RunningNode;
  deaths = 0;
  #starts = 0;
  #kill = (): void => {};

  async begin(feeds: number): Promise<this> {
    await this.restart();
    for (const key of keysUpTo(feeds)) {
      await this.sim.settle(this.node.actor("feed", key).create(key));
    }
    return this;
  }

  async restart(): Promise<void> {
    this.#kill();
    this.running.clear();
    const life = ++this.#starts, world = this.sim.host(`10.0.0.${life}`);
    const kill = this.#kill = () => {
      if (this.deaths < life) world.clock.sleep();
      this.deaths = life;
    };
    const store = mortalStore(this.store, () => this.deaths < life);
    this.node = await this.sim.settle(
      runNode(
        { topologies: {}, warnings: false, durable: { store } },
        { world },
      ),
    );
    const listen = fromCallback<{ type: string }, string>(({ input: key }) => {
      this.running.add(key);
      const ms = this.poisonMs.get(key);
      if (ms !== undefined) world.clock.setTimeout(kill, ms);
    });
    const feed = setup({
      types: { input: "", context: { key: "" } },
      actors: { listen, child: fromDurable("counter") },
    }).createMachine({
      context: ({ input }) => ({ key: input }),
      initial: "listening",
      states: {
        listening: {
          invoke: { src: "listen", input: ({ context }) => context.key },
          on: { delegate: "delegating" },
        },
        delegating: { invoke: { src: "child" } },
      },
    });
    this.node.host("counter", counter);
    this.node.host("feed", feed, { work: { listen: this.policy } });
  }

  /** Kills so many processes from outside, and lets the last one live for `thenMs`. */
  async crash(times: number, everyMs: number, thenMs: number): Promise<void> {
    for (let n = 0; n < times; n++) {
      await this.sim.advanceAsync(everyMs);
      await this.restart();
    }
    await this.sim.advanceAsync(thenMs);
  }

  /** Replaces processes that poison kills, until the condition holds. */
  async supervise(holds: () => Promise<boolean> | boolean): Promise<void> {
    for (let round = 0; !await holds(); round++) {
      assert(round < 2_000, `Never: ${holds}`);
      await this.sim.advanceAsync(10_000);
      if (this.deaths === this.#starts) await this.restart();
    }
  }

  async parked(): Promise<readonly string[]> {
    const rows = await this.store.list({ status: "parked", limit: 99 });
    return rows.map(({ id }) => id);
  }

  /** Does what `rookery durable retry` does. */
  async retryInStore(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      const stored = (await this.store.load(id))!;
      await this.store.append([retryOf(id, stored, this.sim.clock.wallMs())!]);
    }
    await this.sim.advanceAsync(5_000);
  }
}

for (const [times, everyMs, withinMs] of sampleOf(
  "outside crashes",
  [
    [30, 12_000, 60_000],
    [14, 120_000, 10_000],
    [15, 120_000, 310_000],
    // One of the last crashes may have led to a pause.
    [30, 120_000, 310_000],
  ] as const,
  2,
)) {
  Deno.test(`after ${times} outside crashes, ${everyMs} ms apart, all work runs within ${withinMs} ms`, async () => {
    const loop = await new CrashLoop().begin(30);
    await loop.crash(times, everyMs, withinMs);
    assert.equal(loop.running.size, 30);
  });
}

Deno.test("crashes don't add up across healthy times", async () => {
  const loop = await new CrashLoop().begin(1);
  for (let day = 0; day < 8; day++) {
    for (const upMs of [0, 30_000, 330_000]) {
      await loop.crash(1, upMs, 15_000);
      assert.equal(loop.running.size, 1);
    }
  }
});

Deno.test("a script that never lives for 30 s still tries its work, and parks poison", async () => {
  const loop = new CrashLoop();
  loop.poisonMs.set("0", 1_000);
  await loop.begin(1);
  await loop.crash(48, 25_000, 0);
  assert.deepEqual(await loop.parked(), ["feed/0"]);
});

Deno.test("three slow poisons are parked within 25 deaths, and no other work is", async () => {
  const loop = new CrashLoop();
  for (const key of ["1", "4", "7"]) loop.poisonMs.set(key, 120_000);
  await loop.begin(12);
  await loop.supervise(async () =>
    (await loop.parked()).length >= 3 && loop.running.size === 9
  );
  assert.deepEqual(await loop.parked(), ["feed/1", "feed/4", "feed/7"]);
  assert(loop.deaths <= 25, `${loop.deaths} deaths`);
});

for (const policy of someOf("paused policies", [{}, { concurrency: 3 }])) {
  Deno.test(`with the policy ${JSON.stringify(policy)}, a pause is explained, holds up no new actor, and ends with a retry`, async () => {
    const loop = new CrashLoop(), { sim } = loop;
    loop.policy = policy;
    await loop.begin(3);
    await loop.crash(15, 30_000, 60_000);
    const feed = loop.node.actor("feed", "0");
    const waiting = await sim.settle(feed.waiting());
    assert.equal(waiting.for === "node" && waiting.crashes, 15);
    assert.match(waiting.text, /^Pauses its work and outbox for another 4 min/);
    await sim.settle(loop.node.actor("feed", "new").create("new"));
    await sim.settle(feed.retry());
    await loop.retryInStore(["feed/1"]);
    assert.deepEqual([...loop.running].sort(), ["0", "1", "new"]);
    assert.equal((await sim.settle(feed.waiting())).for, "work");
  });
}

Deno.test("a pause holds no outbox once the actor has left its work", async () => {
  const loop = await new CrashLoop().begin(1);
  await loop.crash(15, 30_000, 20_000);
  assert.equal(loop.running.size, 0);
  loop.node.actor("feed", "0").send({ type: "delegate" });
  await loop.sim.advanceAsync(2_000);
  assert.equal(
    (await loop.store.list({ type: "counter", limit: 1 })).length,
    1,
  );
});

Deno.test("suspects that queue for their trials are reported, and a retry of all starts them", async () => {
  const loop = new CrashLoop(), { sim, store } = loop, keys = keysUpTo(170);
  for (const key of keys) loop.poisonMs.set(key, 60_000);
  await loop.begin(keys.length);
  await loop.supervise(() => loop.deaths === 16);
  loop.poisonMs.clear();
  await sim.advanceAsync(80_000);
  assert.equal(loop.running.size, 64);
  const waitingOf = (isRunning: boolean) => {
    const key = keys.find((key) => loop.running.has(key) === isRunning)!;
    return sim.settle(loop.node.actor("feed", key).waiting());
  };
  assert.equal((await waitingOf(true)).for, "work");
  assert.match(
    (await waitingOf(false)).text,
    /^Waits for its turn .* 16 times/,
  );
  assert.match(
    loop.node.meter.text(),
    /rookery_problems{kind="work_failing",severity="warning"} 1/,
  );
  await loop.retryInStore(
    await findHeldBack(
      store,
      "feed",
      sim.clock.wallMs(),
      (id) => assert.fail(id),
    ),
  );
  assert.equal(loop.running.size, keys.length);
});
