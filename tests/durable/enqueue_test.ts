import assert from "node:assert/strict";
import pg from "pg";
import { startNode } from "rookery";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { counter } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

const add = { type: "add" };

Deno.test("an enqueued event waits for a host, and is reported if it is refused", async () => {
  await using all = new Replicas();
  const sender = await all.start();
  await sender.actor("counter", "1").enqueue(add);
  await sender.actor("counter", "1").enqueue({ type: "unknown" });
  await sender.actor("strict", "1").enqueue(add);
  await all.sim.settle(sender.stop());
  await assert.rejects(sender.actor("counter", "1").enqueue(add), {
    code: "stopped",
  });
  const node = await all.start(), actor = node.actor("counter", "1");
  node.host("counter", counter);
  node.host("strict", counter, { requireCreate: true });
  await all.sim.advanceAsync(3_600_000);
  assert.deepEqual(
    all.reported("message_dropped").map((text) => JSON.parse(text).reason),
    ["unhandled", "noproc"],
  );
  const transaction = () => assert.fail();
  await assert.rejects(
    actor.enqueue(add, { transaction }),
    /only the PostgreSQL store/,
  );
  await actor.enqueue(add);
  await all.sim.advanceAsync(100);
  assert.equal((await all.sim.settle(actor.snapshot())).context.n, 2);
  const plain = await all.start(minimalStore(all.store));
  await assert.rejects(
    plain.actor("counter", "1").enqueue(add),
    /no method addLetter/,
  );
});

Deno.test({
  name:
    "PostgreSQL: an event is processed if and only if its transaction commits",
  ignore: needs("postgres"),
  async fn() {
    await using server = await PostgresServer.start();
    const url = await server.newSchema();
    await using node = await startNode({
      topologies: {},
      durable: { store: url, schema: "Not in the path" },
    });
    node.host("counter", counter);
    await using stack = new AsyncDisposableStack();
    const pool = stack.adopt(
      new pg.Pool({ connectionString: url }),
      (pool) => pool.end(),
    );
    const actor = node.actor("counter", "it's $1");
    const connect = async () =>
      stack.adopt(await pool.connect(), (client) => client.release());
    const idle = await connect();
    const begin = async () => {
      const transaction = await connect();
      await transaction.query("BEGIN");
      await actor.enqueue(add, { transaction });
      return transaction;
    };
    const countAfter = async (text: string) => {
      await idle.query("BEGIN");
      await actor.enqueue(
        { type: "keep", text },
        { transaction: (...given) => idle.query(...given) },
      );
      await idle.query("COMMIT");
      return (await actor.waitFor(({ context }) => context.text === text))
        .context.n;
    };
    const slow = await begin(), undone = await begin(), fast = await begin();
    assert.equal(await countAfter("\0'; --"), 0);
    await fast.query("COMMIT");
    await undone.query("ROLLBACK");
    assert.equal(await countAfter("b"), 1);
    const wrapping = (...given: unknown[]) =>
      pool.query(...given).catch((cause: unknown) =>
        Promise.reject(new Error("Failed query", { cause }))
      );
    for (
      const bad of [
        slow,
        { tx: slow },
        ...[pool, idle, wrapping, null, {}, () => {}].map((transaction) => ({
          transaction,
        })),
      ]
    ) {
      await assert.rejects(actor.enqueue(add, bad), /TypeError: Invalid/);
    }
    await slow.query("COMMIT");
    assert.equal(await countAfter("c"), 2);
  },
});
