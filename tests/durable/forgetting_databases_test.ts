/** Forgetting and lists by time on SQLite and PostgreSQL, in real time, also on what a release without them has stored. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { ran } from "../cli/client_world.ts";
import { needsRelease, releaseFolder } from "../compat/checkout.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { churnDatabase, churnMemory, rowCounts, startAt } from "./churn.ts";
import { appendOf } from "./append_of.ts";
import { someOf } from "../support/sim_scenario.ts";

/** More than a page of the cleaner, in each half. tests/bench/forgetting_bench.ts has 100,000. */
const ACTORS = 1_100;

/** The last release whose rows have no times. */
const withoutTimes = "1d90da6a";

/** Runs calls such as `create:a` on a node of that release. */
const released = `
  import { startNode } from "rookery";
  import { createMachine } from "xstate";
  const [store, ...calls] = Deno.args;
  await using node = await startNode({ topologies: {}, durable: { store } });
  node.host("job", createMachine({ initial: "waiting", states: { waiting: { on: { go: "done" } }, done: { type: "final" } } }),
    { index: { owner: () => "Zoë" } });
  for (const [method, key] of calls.map((call) => call.split(":"))) {
    await node.actor("job", key)[method](method === "ask" ? { type: "go" } : undefined);
  }`;

async function afterRelease(store: string, folder: string): Promise<void> {
  const old = (...calls: string[]) =>
    promisify(execFile)(Deno.execPath(), [
      ...["run", "--allow-all", "--no-check"],
      `--config=${releaseFolder(withoutTimes)}/deno.json`,
      ...[`${folder}/calls.ts`, store, ...calls],
    ]);
  const command = (...args: string[]) =>
    ran(["durable", ...args, "--store", store], undefined as never);
  const list = (...more: string[]) => command("list", "job", ...more);
  await old("create:b", "create:a", "create:gone", "create:c", "delete:c");
  assert.match((await list("--order", "newest")).err, /durable migrate/);
  assert.equal((await command("migrate")).code, 0);
  assert.equal((await command("delete", "job/gone")).code, 0);
  {
    await using node = await startAt(store, 0);
    await node.actor("job", "z").create();
    await node.actor("job", "y").create();
    await node.actor("job", "x").create();
    await node.actor("job", "z").ask({ type: "go" });
    for (const where of [{}, { owner: "Zoë" }]) {
      const { actors } = await node.list("job", { where, order: "oldest" });
      assert.deepEqual(
        actors.map(({ key, fields }) => key + fields!.owner),
        ["aZoë", "bZoë", "zZoë", "yZoë", "xZoë"],
      );
    }
  }
  const stdout = (await list("--order", "newest", "--limit", "2")).out.join(
    "\n",
  );
  assert.deepEqual(stdout.match(/^job\/\w/gm), ["job/x", "job/y"]);
  const after = /--after '?([^'\s]+)/.exec(stdout)![1]!;
  const rest = await list("--order", "newest", "--after", after, "--json");
  assert.deepEqual(
    JSON.parse(rest.out.join("")).map(({ id }: { id: string }) => id),
    ["job/z", "job/b", "job/a"],
  );
  for (const wrong of [["latest"], ["newest", "--after", "job/x"]]) {
    assert.equal((await list("--order", ...wrong)).code, 2);
  }
  // The release's deletion of `c` has no time, so it counts from the day on which a cleaner found it. Day 2 forgets `c` and
  // `gone`, and deletes `z`.
  for (const [days, left] of [[2, 5], [4, 4]]) {
    await using _node = await startAt(store, days!);
    await eventually(async () =>
      assert.equal((await rowCounts(store)).durable_actor, left)
    );
  }
}

Deno.test("forgotten actors leave nothing in memory", () =>
  churnMemory(ACTORS));

for (const name of someOf("years", ["SQLite", "PostgreSQL"])) {
  const ignore = name === "PostgreSQL" && needs("postgres");
  Deno.test(`years on ${name}`, { ignore }, async (t) => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const server = name === "PostgreSQL" &&
      stack.use(await PostgresServer.start());
    const newStore = async () =>
      server ? await server.newSchema() : `${folder}/${crypto.randomUUID()}.db`;
    await t.step(
      "forgotten actors leave every table as it was",
      async () => churnDatabase(await newStore(), ACTORS),
    );
    await t.step({
      name:
        "lists and forgetting cope with what a release without times has stored",
      ignore: needsRelease(withoutTimes),
      async fn() {
        await Deno.writeTextFile(`${folder}/calls.ts`, released);
        await afterRelease(await newStore(), folder);
      },
    });
    if (!server) return;
    await t.step(
      "an interrupted copy of the index of fields is finished by the next start",
      async () => await copiesTerms(await newStore()),
    );
    for (const others of [[], ["t/b"]]) {
      await t.step(
        `a creation that waits for the removal of its row sees the new floor (batch of ${
          others.length + 1
        })`,
        async () => await racesWithForgetting(await newStore(), others),
      );
    }
  });
}

async function copiesTerms(url: string) {
  await using stack = new AsyncDisposableStack();
  await stack.use(new PostgresStore(url)).open();
  const client = stack.adopt(new pg.Client(url), (open) => open.end());
  await client.connect();
  await client.query(`DELETE FROM durable_addition WHERE name = 'indexes';
    INSERT INTO durable_term SELECT 't/' || n / 3, n % 3, '', 'active', '' FROM generate_series(1, 11000) AS n`);
  await stack.use(new PostgresStore(url)).open();
  assert.equal((await rowCounts(url)).durable_timed_term, 11_000);
}

async function racesWithForgetting(url: string, others: readonly string[]) {
  await using stack = new AsyncDisposableStack();
  const store = stack.use(new PostgresStore(url));
  await store.open();
  await store.append([appendOf("t/a", { status: "deleted" })]);
  const client = stack.adopt(new pg.Client(url), (open) => open.end());
  await client.connect();
  await client.query(
    "BEGIN; UPDATE durable_floor SET n = 9; DELETE FROM durable_actor",
  );
  const commit = { lease: "a", stamp: "a 1", claims: false, floor: 0 };
  const appending = store.append(
    ["t/a", ...others].map((id) => appendOf(id, { commit })),
  );
  await eventually(async () => {
    const { rows } = await client.query(
      "SELECT FROM pg_locks WHERE NOT granted",
    );
    assert.equal(rows.length, 1);
  });
  await client.query("COMMIT");
  assert.ok(!(await appending).includes(true));
}
