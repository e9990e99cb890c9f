/** Schedules, deployments and delays of whole nodes on SQLite and PostgreSQL, in real time. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type Node, startNode } from "rookery";
import type { HostOptions } from "rookery/durable";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
} from "xstate";
import { ran } from "../cli/client_world.ts";
import { cart } from "../cli/durable_added.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { keysUpTo } from "./fleet.ts";
import { migrating } from "../support/migrations.ts";
import { sampleOf } from "../support/sim_scenario.ts";

async function host(
  store: string,
  machine: AnyStateMachine,
  options: HostOptions = {},
): Promise<Node> {
  const node = await startNode({ topologies: {}, durable: { store } });
  node.host(machine.id, machine, options);
  return node;
}

async function firesOnce(store: string): Promise<void> {
  const report = createMachine({
    id: "report",
    context: { runs: 0 },
    on: {
      run: { actions: assign({ runs: ({ context }) => context.runs + 1 }) },
    },
  });
  await using a = await host(store, report);
  await using b = await host(store, report);
  const seconds = (): number => Math.floor(Date.now() / 1_000);
  const start = seconds();
  for (const node of [a, b]) {
    await node.actor("report", "all")
      .schedule("often", { cron: "* * * * * *" }, { type: "run" });
  }
  const runs = async (least: number): Promise<number> => {
    const { context } = await b.actor("report", "all")
      .waitFor(({ context }) => context.runs >= least, { timeoutMs: 30_000 });
    assert.ok(context.runs <= seconds() - start);
    return context.runs;
  };
  await runs(2);
  await a.stop();
  await runs(await runs(0) + 1);
}

async function fillsField(store: string): Promise<void> {
  const order = createMachine({
    id: "order",
    context: ({ input }) => ({ n: Number(input) }),
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
  });
  await using older = await host(store, order);
  await Promise.all(
    keysUpTo(1_100).map((key) =>
      older.actor("order", key).create(key, { timeoutMs: 60_000 })
    ),
  );
  await older.actor("order", "7").ask({ type: "close" });
  await older.actor("order", "507").delete();
  const { actors } = await older.list("order", { status: "done" });
  await older.stop();
  await using node = await host(store, order, {
    index: { rest: ({ context }) => context.n % 10 },
  });
  const where = { rest: 7 };
  assert.equal(await node.count("order", { where }), 109);
  assert.deepEqual(
    (await node.list("order", { where, state: "closed" })).actors,
    actors,
  );
}

async function movesRenamedWork(store: string): Promise<void> {
  let starts = 0;
  const work = fromPromise(() => Promise.resolve(starts++));
  const deploy = (src: string, count: number): Promise<Node> =>
    host(
      store,
      createMachine(
        { id: "job", version: src, invoke: { id: "it", src } },
        { actors: { [src]: work } },
      ),
      {
        work: { [src]: { rate: { count, perMs: 3_600_000 } } },
        migrate: migrating((stored) => ({
          ...stored,
          children: { it: { ...stored.children.it!, src } },
        })),
      },
    );
  await using older = await deploy("pay", 1);
  for (const key of keysUpTo(6)) await older.actor("job", key).create(key);
  await eventually(() => Promise.resolve(assert.equal(starts, 1)));
  await older.stop();
  await using node = await deploy("charge", 2);
  await eventually(() => Promise.resolve(assert.ok(starts >= 3)));
  await node.stop();
  assert.equal(starts, 3);
}

async function holdsOddDelays(store: string): Promise<void> {
  const timer = createMachine(
    {
      id: "timer",
      context: ({ input }) => ({ ms: Number(input) }),
      initial: "set",
      states: { set: { after: { odd: "over" } }, over: { type: "final" } },
    },
    { delays: { odd: ({ context }) => context.ms } },
  );
  const short = [-Infinity, -5, 0.25, 200.5];
  const long = [2 ** 31, 2 ** 53, 2 ** 63, Number.MAX_VALUE, Infinity];
  await using first = await host(store, timer);
  for (const ms of [...long, ...short]) {
    await first.actor("timer", `${ms}`).create(ms);
  }
  await assert.rejects(first.actor("timer", "NaN").create(NaN), /is NaN/);
  await first.stop();
  await using node = await host(store, timer);
  await eventually(async () =>
    assert.equal(await node.count("timer", { state: "over" }), short.length)
  );
  for (const ms of long) {
    assert.equal((await node.actor("timer", `${ms}`).snapshot()).value, "set");
  }
}

async function wakes(store: string): Promise<void> {
  await using older = await host(store, createMachine({ id: "cart" }));
  await older.actor("cart", "1").create(undefined);
  await older.stop();
  await using node = await host(store, cart);
  const changedAtMs = async (): Promise<number> =>
    (await node.list("cart")).actors[0]!.changedAtMs;
  const before = await changedAtMs();
  const module = fileURLToPath(import.meta.resolve("../cli/durable_added.ts"));
  const { code, err } = await ran(
    ["durable", "check", module, "--wake", "--store", store],
    () => assert.fail(),
  );
  assert.equal(code, 0, err);
  await eventually(async () => assert.ok(await changedAtMs() > before));
}

const checks = Object.entries({
  "a schedule of two replicas occurs once, and outlasts one": firesOnce,
  "a new field is filled in": fillsField,
  "renamed work moves to its new queue": movesRenamedWork,
  "any number but NaN is a delay": holdsOddDelays,
  "durable check --wake starts a new delay": wakes,
});

Deno.test("applications on SQLite", async (t) => {
  const folder = await Deno.makeTempDir();
  for (const [name, check] of sampleOf("applications", checks, 2)) {
    await t.step(name, () => check(`${folder}/${check.name}.db`));
  }
  await Deno.remove(folder, { recursive: true });
});

Deno.test({
  name: "applications on PostgreSQL",
  ignore: needs("postgres"),
  async fn(t) {
    await using server = await PostgresServer.start();
    for (const [name, check] of checks) {
      await t.step(name, async () => await check(await server.newSchema()));
    }
  },
});
