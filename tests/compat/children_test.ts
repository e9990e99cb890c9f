/**
 * Durable children and creations from a transaction, beside a replica of a release that lacks them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { type Node, type NodeSettings, startNode } from "rookery";
import { fromDurable } from "rookery/durable";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { patienceMs, RunningProcess } from "../support/netns_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { needsRelease, releaseFolder, thirdRelease } from "./checkout.ts";
import { boss, worker } from "./children_replica.ts";

const program = fileURLToPath(new URL("children_replica.ts", import.meta.url));
const patient = { timeoutMs: patienceMs };

Deno.test({
  name:
    `a replica of ${thirdRelease} leaves parents, children, their signals and creations to a new one`,
  ignore: needsRelease(thirdRelease) || needs("postgres"),
}, async () => {
  await using stack = new AsyncDisposableStack();
  const folder = releaseFolder(thirdRelease);
  const store = await stack.use(await PostgresServer.start()).newDatabase();
  const epmd_port = freePort();
  const settingsOf = (name: string): NodeSettings => ({
    name: `${name}@127.0.0.1`,
    topologies: {},
    warnings: false,
    distribution: {
      cookie: folder,
      epmd_port,
      connect: name === "second" ? ["old@127.0.0.1"] : [],
    },
    durable: { store },
  });
  const start = async (name: string) => {
    const node = stack.use(await startNode(settingsOf(name)));
    const actors = { worker: fromDurable("worker") };
    node.host("boss", boss.provide({ actors }));
    return node;
  };
  const ask = (node: Node, key: string, type: string, passed?: string) =>
    node.actor("boss", key).ask({ type, event: { type: passed } }, patient);
  const rows = async () =>
    await sql(
      store,
      `SELECT id, status, state FROM durable_actor
          UNION ALL SELECT recipient, 'inbox', body FROM durable_inbox ORDER BY 1`,
    ) as string[][];
  const untilWorkers = (...statuses: string[]) =>
    eventually(async () => {
      const found = await sql(
        store,
        "SELECT status FROM durable_actor WHERE id LIKE 'worker/rookery.%' ORDER BY 1",
      );
      assert.deepEqual(found.flat(), statuses);
    });

  const first = await start("first");
  first.host("worker", worker);
  for (const key of ["waits", "deleted", "over"]) {
    await ask(first, key, "start");
  }
  await ask(first, "over", "pass", "finish");
  await untilWorkers("active", "active", "deleted");
  await first.stop();

  const old = stack.use(
    new RunningProcess([
      ...[Deno.execPath(), "run", "-A", `--config=${folder}/deno.json`],
      ...[program, JSON.stringify(settingsOf("old"))],
    ], { input: true }),
  );
  await old.waitFor((line) =>
    line.startsWith("ready") && line.includes(folder)
  );

  // Only the old replica hosts the children, so it gets each kind of signal from a parent.
  const second = await start("second");
  await old.waitFor(/^node_up$/);
  await second.actor("worker", "plain").ask({ type: "add" }, patient);
  await ask(second, "starts", "start");
  for (const key of ["waits", "starts"]) {
    await ask(second, key, "pass", "add");
    await ask(second, key, "pass", "finish");
  }
  await second.actor("boss", "deleted").delete(patient);
  const transaction = new pg.Client(store);
  await transaction.connect();
  stack.defer(() => transaction.end());
  await transaction.query("BEGIN");
  await second.actor("worker", "created").create({ n: 7 }, { transaction });
  await transaction.query("COMMIT");
  // This takes the same way, and was sent later.
  await second.actor("worker", "plain").ask({ type: "add" }, patient);
  await second.stop();

  const before = await rows();
  await old.writeLine("boss");
  const ids = before.map(([id]) => id!)
    .filter((id) => /^boss\/[^o]|^worker\/rookery/.test(id));
  assert.equal(ids.length, 6);
  for (const id of ids) {
    for (const call of [["ask", { type: "add" }], ["delete"], ["retry"]]) {
      await old.writeLine(
        JSON.stringify([...id.split("/"), ...call, patient]),
      );
      assert.match(await old.waitFor(/^call/), /newer version of Rookery/);
    }
  }
  assert.deepEqual(await rows(), before);
  await old.stop();

  const third = await start("third");
  third.host("worker", worker);
  await untilWorkers("deleted", "deleted", "deleted", "deleted");
  for (
    const [key, output] of Object.entries({ waits: 41, starts: 41, over: 40 })
  ) {
    const { context } = await third.actor("boss", key).snapshot(patient);
    assert.deepEqual(context.outputs, [output]);
  }
  const created = await third.actor("worker", "created").snapshot(patient);
  assert.equal(created.context.n, 7);
  assert(!old.lines.includes("message_dropped"));
});
