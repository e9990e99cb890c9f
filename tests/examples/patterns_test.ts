/**
 * The machines of docs/guides/patterns.md, with concurrent callers on another node. The transfer has its test beside it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ByKey, startNode, waitForNodes } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { batcherWith } from "../../docs/examples/patterns/batch.ts";
import { entryWith } from "../../docs/examples/patterns/cache.ts";
import { clientWith } from "../../docs/examples/patterns/connection.ts";
import { counterWith } from "../../docs/examples/patterns/counter.ts";
import { lock } from "../../docs/examples/patterns/lock.ts";
import { pool, withItem } from "../../docs/examples/patterns/pool.ts";
import { documents, examplesOf, programs } from "../architecture/documents.ts";

interface Actors {
  batcher: ByKey<ReturnType<typeof batcherWith>>;
  counter: ByKey<ReturnType<typeof counterWith>>;
  database: ReturnType<typeof clientWith>;
  entry: ByKey<ReturnType<typeof entryWith>>;
  lock: ByKey<typeof lock>;
  pool: typeof pool;
}

/** Three connected nodes with one store. */
async function cluster() {
  const sim = simulation({ seed: 1 });
  const settings = {
    distribution: { cookie: "test" },
    durable: { store: new MemoryStore() },
    warnings: false,
  };
  const start = (n: number) =>
    sim.settle(startNode<Actors>(settings, sim.host(`10.0.0.${n}`)));
  const host = await start(1), spare = await start(2), caller = await start(3);
  await sim.settle(waitForNodes(caller, 3));
  return {
    sim,
    host,
    spare,
    caller,
    killHost: () => sim.network.host("10.0.0.1").kill(),
    killSpare: () => sim.network.host("10.0.0.2").kill(),
    sleep: (ms: number) =>
      new Promise<void>((wake) => sim.clock.setTimeout(wake, ms)),
    /** Makes `count` calls at once, and returns the answer or the error's message of each. */
    burst: <T>(count: number, call: (n: number) => Promise<T>) =>
      sim.settle(Promise.all(
        range(count).map((n) => call(n).catch((error: Error) => error.message)),
      )),
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all([host, spare, caller].map((n) => n.stop())));
    },
  };
}

function range(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}

Deno.test("each excerpt in the guide of patterns is part of an example", () => {
  const squeezed = (code: string) => code.replace(/\s+/g, " ").trim();
  const sources = [...programs].map(squeezed);
  const excerpts = documents()
    .filter(({ path }) => path === "docs/guides/patterns.md")
    .flatMap(examplesOf);
  assert(excerpts.length > 0);
  for (const { code, place } of excerpts) {
    assert(sources.some((source) => source.includes(squeezed(code))), place);
  }
});

const kinds = {
  "an in-memory": { store: false },
  "a saved": { store: { everyMs: 100 } },
  "a durable": {},
} as const;

for (const [kind, options] of Object.entries(kinds)) {
  Deno.test(`counter: ${kind} actor serves one caller at a time, and only one gets the error`, async () => {
    await using it = await cluster();
    let stored = 0, runs = 0;
    const counter = counterWith(async () => {
      const read = stored;
      await it.sleep(20);
      if (++runs === 3) throw new Error("disk full");
      return stored = read + 1;
    });
    it.host.host("counter", counter, options);
    const actor = it.caller.actor("counter", "a");
    assert.deepEqual(
      await it.burst(6, () => actor.ask({ type: "increment" })),
      [1, 2, "disk full", 3, 4, 5],
    );
  });
}

Deno.test("counter: the callers of a durable actor keep their places through a kill", async () => {
  await using it = await cluster();
  let stored = 0;
  const never = () => new Promise<number>(() => {});
  it.host.host("counter", counterWith(never));
  const actor = it.caller.actor("counter", "a");
  void it.sleep(5_000).then(() => {
    it.killHost();
    it.spare.host("counter", counterWith(() => Promise.resolve(++stored)));
  });
  assert.deepEqual(
    await it.burst(
      4,
      () => actor.ask({ type: "increment" }, { timeoutMs: 40_000 }),
    ),
    [1, 2, 3, 4],
  );
});

Deno.test("cache: concurrent callers share a load, its value and its error", async () => {
  await using it = await cluster();
  let loads = 0;
  const entry = entryWith(async (key) => {
    await it.sleep(200);
    if (++loads === 2) throw new Error("503");
    return `${key} ${loads}`;
  });
  it.host.host("entry", entry, { store: false, input: (key) => key });
  const get = () => it.caller.actor("entry", "tea").ask({ type: "get" });
  assert.deepEqual(await it.burst(5, get), Array(5).fill("tea 1"));
  assert.deepEqual(await it.burst(5, get), Array(5).fill("tea 1"));
  await it.sim.advanceAsync(61_000);
  assert.deepEqual(await it.burst(5, get), Array(5).fill("503"));
  assert.deepEqual(await it.burst(5, get), Array(5).fill("tea 3"));
});

Deno.test("connection: concurrent queries share one attempt to connect, and keep their order", async () => {
  await using it = await cluster();
  let attempts = 0;
  const queried: string[] = [];
  const client = clientWith(async () => {
    await it.sleep(300);
    if (++attempts === 1) throw new Error("refused");
    return { query: (text) => Promise.resolve(`row ${queried.push(text)}`) };
  });
  it.host.spawn("database", client);
  const database = it.caller.actor("database");
  const query = (n: number) => database.ask({ type: "query", text: `${n}` });
  assert.deepEqual(await it.burst(3, query), Array(3).fill("refused"));
  await it.sim.advanceAsync(2_000);
  assert.deepEqual(await it.burst(3, query), ["row 1", "row 2", "row 3"]);
  assert.deepEqual([queried, attempts], [["0", "1", "2"], 2]);

  database.send({ type: "closed" });
  assert.deepEqual([await it.burst(1, query), attempts], [["row 4"], 3]);
});

Deno.test("lock: callers hold it one after another, and the lease ends a silent holder's turn", async () => {
  await using it = await cluster();
  it.host.host("lock", lock);
  const door = it.caller.actor("lock", "door");
  const take = () => door.ask({ type: "take" }, { timeoutMs: 50_000 });
  const silent = await it.sim.settle(take());
  let inside = 0;
  const tokens = await it.burst(4, async () => {
    const token = await take();
    assert.equal(++inside, 1);
    await assert.rejects(door.ask({ type: "release", token: silent }), {
      code: "unhandled",
    });
    inside--;
    await door.ask({ type: "release", token });
    return token;
  });
  assert.deepEqual(tokens, [2, 3, 4, 5]);
});

Deno.test("lock: a caller that has given up doesn't get it", async () => {
  await using it = await cluster();
  it.host.host("lock", lock);
  const door = it.caller.actor("lock", "door");
  const token = await it.sim.settle(door.ask({ type: "take" }));
  await assert.rejects(
    it.sim.settle(door.ask({ type: "take" }, { timeoutMs: 1_000 })),
    { code: "timeout" },
  );
  await it.sim.advanceAsync(1_000);
  await it.sim.settle(door.ask({ type: "release", token }));
  assert.equal(await it.sim.settle(door.ask({ type: "take" })), 2);
});

Deno.test("pool: no item has two holders, and a holder that throws returns its item", async () => {
  await using it = await cluster();
  it.host.spawn("pool", pool, { input: ["a", "b"] });
  const used = new Set<string>();
  let most = 0;
  const outcomes = await it.burst(
    6,
    (n) =>
      withItem(it.caller.actor("pool"), async (item) => {
        assert(!used.has(item));
        most = Math.max(most, used.add(item).size);
        await it.sleep(100);
        used.delete(item);
        if (n < 2) throw new Error("a bug");
        return n;
      }),
  );
  assert.deepEqual([outcomes, most], [["a bug", "a bug", 2, 3, 4, 5], 2]);
});

Deno.test("pool: it gets its item back from a killed holder, and tells a holder that it was killed itself", async () => {
  await using it = await cluster();
  it.host.spawn("pool", pool, { input: ["a"] });
  const untilLost = (_item: string, signal: AbortSignal) =>
    new Promise((lost) => signal.addEventListener("abort", () => lost("lost")));
  void withItem(it.spare.actor("pool"), untilLost);
  await it.sim.advanceAsync(30_000);
  const { context } = await it.sim.settle(it.caller.actor("pool").snapshot());
  assert.deepEqual(context.free, []);

  it.killSpare();
  const next = withItem(it.caller.actor("pool"), (item, signal) => {
    it.killHost();
    return untilLost(item, signal);
  });
  assert.equal(await it.sim.settle(next), "lost");
});

Deno.test("batch: each item is posted once and in order, also if the host is killed during a post", async () => {
  await using it = await cluster();
  const batches = new Map<string, string[]>();
  let posts = 0;
  const batcher = batcherWith(async (items, id) => {
    batches.set(id, items);
    await it.sleep(1_000);
    if (++posts > 1) return;
    it.killHost();
    it.spare.host("batcher", batcher);
  });
  it.host.host("batcher", batcher);
  const actor = it.caller.actor("batcher", "logs");
  await it.burst(130, (n) => actor.enqueue({ type: "add", item: `${n}` }));
  await it.sim.advanceAsync(40_000);
  const posted = [...batches.values()];
  assert.deepEqual([posted.map(({ length }) => length), posts], [[100, 30], 3]);
  assert.deepEqual(posted.flat(), range(130).map(String));
});
