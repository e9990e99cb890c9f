/** A durable actor writes each event of a long backlog once, as a row that the end of its wait erases. */
import assert from "node:assert/strict";
import { type Node, postpone } from "rookery";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { forEachSeed } from "rookery/sim";
import { forwardTo, fromPromise } from "xstate";
import { hostedType } from "../../src/durable/actor/hosted_type.ts";
import { rowKeyOf } from "../../src/durable/format/backlog.ts";
import { parseRecord } from "../../src/durable/format/record.ts";
import { checkStored } from "../../src/durable/operate/stored_check.ts";
import { loadWhole } from "../../src/durable/store/backlog_reads.ts";
import {
  durableAnswers,
  type DurableNode,
} from "../../src/inspector/node/durable_answers.ts";
import type { Append } from "../../src/ports/store.ts";
import { ran } from "../cli/client_world.ts";
import { storeAt } from "../compat/databases.ts";
import { outputOf, testOf } from "../explore/shop.ts";
import { copied } from "../operations/copying.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { changed, intercepted, lostAnswer } from "../support/store_link.ts";
import {
  type Actor,
  Cluster,
  name,
  outcomeOf,
  testKinds,
  upTo,
} from "./cluster.ts";
import { Database } from "./database.ts";
import {
  account,
  answer,
  change,
  eventsOf,
  log,
  logAndAnswer,
  machineOf,
  patient,
  shop,
} from "./machines.ts";
import { testStores } from "./stores.ts";
import { unchanged } from "../support/migrations.ts";

const id = `${name}/1`;

/** Lets 40 asks with ids wait, which is too many for the state. Resolves to their outcomes. */
async function fill(
  cluster: Cluster,
  actor: Actor,
): Promise<Promise<unknown>[]> {
  const asks = eventsOf("buy", upTo(40)).map((event) =>
    outcomeOf(
      actor.ask(
        { ...event, card: "secret" },
        { id: `buy ${event.n}`, ...patient },
      ),
    )
  );
  await cluster.advance(1_000);
  return asks;
}

/** The keys of the rows that the stored state names, or has named since its first row. */
async function keysIn(store: DurableStore): Promise<[string, string][]> {
  const { since, next } = parseRecord((await store.load(id))!.state).bookkeeping
    .backlog!;
  return upTo(next).map((n) => [id, rowKeyOf(since, n - 1)]);
}

async function countBodies(
  store: DurableStore,
  keys: readonly [string, string][],
): Promise<number> {
  return (await store.readReceipts(keys)).filter((row) => row?.body).length;
}

/** Runs `rookery durable` on a database, and returns what it prints. */
async function command(source: string, ...args: string[]): Promise<string> {
  const { code, out, err } = await ran(
    ["durable", ...args, "--store", source],
    () => Promise.reject(new Error("The command needs no node")),
  );
  assert.equal(code, 0, err);
  return out.join("\n");
}

let written = 0;

testStores(
  "ten times as many waiting callers write at most twelve times as much",
  async (cluster, source) => {
    const desk = machineOf({
      initial: "idle",
      states: {
        idle: {
          on: { serve: { target: "busy", actions: answer(() => "ok") } },
        },
        busy: { after: { 5: "idle" }, on: { serve: postpone } },
      },
    });
    const node = await cluster.startHost(desk);
    const costOf = async (callers: number): Promise<number> => {
      const actor = cluster.actorAt(node, String(callers)), before = written;
      const asks = eventsOf("serve", upTo(callers)).map((event) =>
        actor.ask(event, patient)
      );
      assert.deepEqual(new Set(await cluster.outcomes(asks)), new Set(["ok"]));
      return written - before;
    };
    const walBytes = async (): Promise<number> =>
      source?.startsWith("postgres:")
        ? Number(
          (await sql(source, "SELECT pg_current_wal_insert_lsn() - '0/0'"))[0]![
            0
          ],
        )
        : 0;
    const few = await costOf(100), before = await walBytes();
    const many = await costOf(1_000), wal = await walBytes() - before;
    assert(many <= 12 * few, `${few} and ${many} characters`);
    // With all events in the state, it was 15 MB.
    assert(wal < 8e6, `${wal} bytes of WAL`);
  },
  {
    link: (store) =>
      intercepted(store, (call, method, given) => {
        if (method === "append") written += JSON.stringify(given).length;
        return call();
      }),
  },
);

testStores(
  "rows outlast a kill with their ids, and are erased as their events are taken",
  async (cluster, source) => {
    await using own = source ? storeAt(source) : undefined;
    await own?.open();
    const store = own ?? cluster.store;
    const { host, actor } = await cluster.run(shop());
    const asks = await fill(cluster, actor), keys = await keysIn(store);
    assert.doesNotMatch((await store.load(id))!.state, /secret|buy 1/);
    assert.equal(await countBodies(store, keys), 40);
    cluster.kill(host);
    await cluster.startHost(shop());
    const retry = actor.ask(
      { type: "buy", n: 7, card: "secret" },
      { id: "buy 7", ...patient },
    );
    const waiting = await cluster.settle(actor.waiting());
    assert.equal(waiting.postponed, 40);
    assert(!("owedReplies" in waiting));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes([...asks, retry]), [
      ...upTo(40),
      7,
    ]);
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(40));
    assert.equal(await countBodies(store, keys), 0);
    await store.removeExpired(cluster.sim.clock.wallMs());
    assert(!(await store.readReceipts(keys)).some(Boolean));
  },
);

Deno.test("a reader finds an event whose row a retry has replaced since it read the state", async () => {
  await using cluster = new Cluster("durable");
  const { actor } = await cluster.run(shop()), { store } = cluster;
  await fill(cluster, actor);
  const outdated = [await store.load(id)];
  const event = { type: "buy", n: 7, card: "secret" };
  void outcomeOf(actor.ask(event, { id: "buy 7", ...patient }));
  await cluster.advance(1_000);
  const slow = intercepted(
    store,
    async (call, method) => method === "load" && outdated.pop() || await call(),
  );
  const { machine } = parseRecord((await loadWhole(slow, id))!.state);
  assert.equal(Object.values(machine!.postponed!).flat().length, 40);
  assert.equal(await loadWhole(store, `${name}/absent`), undefined);
});

testStores(
  "a deletion erases the rows, and fails their callers",
  async (cluster, source) => {
    await using own = source ? storeAt(source) : undefined;
    await own?.open();
    const store = own ?? cluster.store;
    const { caller, actor } = await cluster.run(shop());
    const asks = await fill(cluster, actor), keys = await keysIn(store);
    await cluster.settle(caller.actor(name, "1").delete());
    assert.deepEqual(new Set(await cluster.outcomes(asks)), new Set(["exit"]));
    assert.equal(await countBodies(store, keys), 0);
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
  },
);

testStores(
  "the ids in rows outlast the cleaner and 300 later ids, and are kept after their step",
  async (cluster, source) => {
    await using own = source ? storeAt(source) : undefined;
    await own?.open();
    const store = own ?? cluster.store;
    const { host, actor } = await cluster.run(shop());
    const asks = await fill(cluster, actor);
    const ping = (round: number) =>
      cluster.outcomes(
        upTo(300).map((n) =>
          actor.ask({ type: "ping" }, { id: `${round} ${n}`, ...patient })
        ),
      );
    const again = (card: string) =>
      actor.ask({ type: "buy", n: 7, card }, { id: "buy 7", ...patient });
    await ping(1);
    await cluster.stop(host);
    await store.removeExpired(cluster.sim.clock.wallMs() + 30 * 86_400_000);
    await cluster.startHost(shop());
    assert.deepEqual(await cluster.outcomes([again("other")]), ["reused"]);
    asks.push(again("secret"));
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), [...upTo(40), 7]);
    await ping(2);
    assert.deepEqual(
      await cluster.outcomes([again("secret"), again("other")]),
      [7, "reused"],
    );
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(40));
  },
);

testKinds(
  ["durable"],
  "a check finds the rows fit for a durable type, but not for a saved one",
  async (cluster) => {
    await fill(cluster, (await cluster.run(shop())).actor);
    const check = (options: object) =>
      checkStored(cluster.store, name, hostedType(name, shop(), options));
    assert.deepEqual((await check({})).reasons, []);
    assert.match(
      JSON.stringify((await check({ store: { everyMs: 20 } })).reasons),
      /has postponed events/,
    );
  },
);

Deno.test("explore finds no fault in an actor with rows", async () => {
  const setUp = (node: Node) => void node.host(name, shop(log));
  const test = testOf(setUp, async ({ request, sleep, eventually }) => {
    const buys = upTo(4).map((n) => ({ type: "buy", n, x: "x".repeat(900) }));
    for (const event of [...buys, { type: "open" }]) {
      await request((node) => node.actor(name, "1").enqueue(event));
      await sleep(300);
    }
    await eventually(async () => {
      const { context } = await request((node) =>
        node.actor(name, "1").snapshot()
      );
      assert.deepEqual([...new Set(context.log)], upTo(4));
    });
  });
  await outputOf(test, { runs: 8 });
});

Deno.test("the commands show, retry, copy and delete an actor with rows", {
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  await using stack = new AsyncDisposableStack();
  const url = await server.newSchema(), folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const machineWith = (sync: () => Promise<void>) =>
    shop(logAndAnswer, { invoke: { src: "sync" } }).provide({
      actors: { sync: fromPromise(sync) },
    });
  {
    await using database = new Database(url);
    await using cluster = new Cluster("durable", { database });
    const failing = machineWith(() => Promise.reject(new Error("down")));
    const work = { sync: { attempts: 2, pauseMs: 4_000 } };
    await fill(
      cluster,
      cluster.actorAt(await cluster.startHost(failing, { work })),
    );
    await cluster.advance(10_000);
  }
  const file = await copied(url, `${folder}/actors.db`);
  assert.match(await command(file, "list", "--json"), /"postponed": ?40/);
  assert.match(await command(file, "why", id), /Parked.*Postponed events: 40/s);

  await command(url, "delete", id);
  const left = "SELECT count(*) FROM durable_receipt WHERE body IS NOT NULL";
  assert.equal(Number((await sql(url, left))[0]![0]), 0);
  await using deleted = storeAt(url);
  await deleted.open();
  const { answers } = parseRecord((await deleted.load(id))!.state).bookkeeping;
  assert.equal(
    answers.length,
    2 * 40,
    "each caller learns of it by its tag or its id",
  );

  await command(file, "retry", id);
  assert.match(await command(file, "history", id), /Postponed events: 40/);
  await using database = new Database(() => storeAt(file));
  // With the same seed, the new node would have the old one's name as a sender.
  await using cluster = new Cluster("durable", { database, seed: 2 });
  const actor = cluster.actorAt(
    await cluster.startHost(machineWith(() => Promise.resolve())),
  );
  await cluster.settle(actor.ask({ type: "open" }));
  assert.deepEqual((await cluster.contextOf(actor)).log, upTo(40));
});

testKinds(
  ["durable"],
  "the inspector counts the rows of a type that its node doesn't host",
  async (cluster) => {
    await fill(cluster, (await cluster.run(shop())).actor);
    const node = {
      store: cluster.store,
      types: new Map(),
    } as unknown as DurableNode;
    const list = await durableAnswers(() => node)(
      { what: "list", type: name },
      () => "",
    );
    assert.match(JSON.stringify(list), /"postponed":40/);
  },
);

testKinds(
  ["durable"],
  "the rows of a child pass through migrate to a version without postpone",
  async (cluster) => {
    const parentOf = (version: string, child: ReturnType<typeof shop>) =>
      machineOf(
        {
          version,
          invoke: { id: "till", src: "child" },
          on: { buy: { actions: forwardTo("till") } },
        },
        { child },
      );
    const { host, actor } = await cluster.run(parentOf("1", shop()));
    const asks = await fill(cluster, actor), keys = await keysIn(cluster.store);
    await cluster.stop(host);
    const open = machineOf({
      initial: "closed",
      states: { closed: { on: { buy: { actions: logAndAnswer } } } },
    });
    await cluster.startHost(parentOf("2", open), {
      migrate: unchanged,
    });
    await cluster.contextOf(actor);
    assert.deepEqual(await cluster.outcomes(asks), upTo(40));
    assert.equal(await countBodies(cluster.store, keys), 0);
  },
);

testKinds(
  ["durable"],
  "a saved host refuses an actor with rows",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    await fill(cluster, actor);
    await cluster.stop(host);
    const node = await cluster.startHost(shop(), { store: { everyMs: 20 } });
    await assert.rejects(
      cluster.contextOf(cluster.actorAt(node)),
      /it was durable, and has postponed events/,
    );
  },
);

testKinds(
  ["durable"],
  "an actor doesn't go on without a row that its state names",
  async (cluster) => {
    const { host, actor } = await cluster.run(shop());
    await fill(cluster, actor);
    await cluster.stop(host);
    const { store } = cluster, read = store.readReceipts.bind(store);
    const [, lost] = (await keysIn(store))[3]!;
    store.readReceipts = async (keys) =>
      (await read(keys)).map((row) => row?.key === lost ? undefined : row);
    const node = await cluster.startHost(shop());
    await assert.rejects(
      cluster.settle(cluster.actorAt(node).ask({ type: "open" })),
      /1 of its postponed events are missing/,
    );
    store.readReceipts = read;
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).log, upTo(40));
  },
);

testKinds(
  ["durable"],
  "a reader leaves out the events that are taken between its two reads",
  async (cluster) => {
    const { actor } = await cluster.run(shop());
    await fill(cluster, actor);
    const before = await cluster.store.load(id);
    await cluster.settle(actor.ask({ type: "open" }));
    const late = changed(cluster.store, {
      load: () => Promise.resolve(before),
    });
    assert.doesNotMatch((await loadWhole(late, id))!.state, /secret/);
  },
);

class EncryptsStates extends MemoryStore {
  /** All that has reached the database. */
  seen = "";

  override async load(id: string) {
    const stored = await super.load(id);
    return stored && { ...stored, state: atob(stored.state) };
  }

  override append(batch: readonly Append[]) {
    const sealed = batch.map((each) => ({ ...each, state: btoa(each.state) }));
    this.seen += JSON.stringify(sealed);
    return super.append(sealed);
  }
}

class EncryptsAll extends EncryptsStates {
  sealText = (text: string): string => btoa(text);
  unsealText = (text: string): string => atob(text);
}

for (const Store of [EncryptsStates, EncryptsAll]) {
  Deno.test(`no postponed event reaches ${Store.name} as plain text`, async () => {
    const store = new Store();
    await using cluster = new Cluster("durable", { link: () => store });
    const { host, actor } = await cluster.run(shop());
    const asks = await fill(cluster, actor);
    await cluster.stop(host);
    await cluster.startHost(shop());
    actor.send({ type: "open" });
    assert.deepEqual(await cluster.outcomes(asks), upTo(40));
    assert.doesNotMatch(store.seen, /secret/);
    assert.equal(/"postponed \d+ 0"/.test(store.seen), Store === EncryptsAll);
  });
}

const trialName =
  "under kills, lost answers and steps that throw, the rows are exactly the events that wait";

Deno.test(trialName, async () => {
  await forEachSeed(seedsOf(trialName, { count: 10 }), async (seed) => {
    const keys = new Set<string>();
    let below = (_end: number): number => 1;
    await using cluster = new Cluster("durable", {
      seed,
      link: (store) =>
        intercepted(store, (call, method, [batch]) => {
          if (method !== "append") return call();
          for (const { commit } of batch as Append[]) {
            for (const { key } of commit?.receipts ?? []) {
              if (key.startsWith("postponed ")) keys.add(key);
            }
          }
          return below(15) === 0 ? lostAnswer(call) : call();
        }),
    });
    const check = change(({ event }) => {
      if (event.n % 11 === 0) throw new Error("refused");
      return {};
    });
    const machine = account(cluster.work(300), [
      check,
      log,
      answer(({ event }) => event.n),
    ]);
    const hosts = [
      await cluster.startHost(machine),
      await cluster.startHost(machine),
    ];
    const actor = cluster.actorAt(await cluster.startCaller());
    await cluster.meet();
    const { random } = cluster.sim.host("10.0.9.9");
    below = (end) => random.bytes(1)[0]! % end;
    const compare = async (): Promise<void> => {
      const stored = await loadWhole(cluster.store, id);
      const hasRows = stored &&
        parseRecord((await cluster.store.load(id))!.state).bookkeeping.backlog;
      const waiting = hasRows
        ? parseRecord(stored.state).machine!.postponed![""]!.length
        : 0;
      assert.equal(
        await countBodies(cluster.store, [...keys].map((key) => [id, key])),
        waiting,
      );
    };
    const asks: Promise<unknown>[] = [];
    for (const n of upTo(60)) {
      const event = { type: "deposit", n, note: "n".repeat(below(200) * 3) };
      // Every seventh caller gives up, which leaves a hole among the rows.
      asks.push(
        outcomeOf(actor.ask(event, n % 7 ? patient : { timeoutMs: 500 })),
      );
      if (below(3) === 0) await cluster.advance(below(250) * 3);
      if (below(30) === 0) {
        cluster.kill(hosts.shift()!);
        hosts.push(await cluster.startHost(machine));
      }
      await compare();
    }
    await cluster.advance(60_000);
    const outcomes = await cluster.outcomes(asks),
      isPatient = (n: number) => n % 7 > 0;
    const taken = upTo(60).filter((n) => isPatient(n) && n % 11 > 0);
    assert.deepEqual(
      outcomes.filter((it, at) => isPatient(at + 1) && typeof it === "number"),
      taken,
    );
    assert.deepEqual(
      (await cluster.contextOf(actor)).log.filter(isPatient),
      taken,
    );
    assert(keys.size > 0);
    await compare();
  });
});
