/** Calls of every kind while a real server refuses connections. `postgres_queue_test.ts` has the exact times. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { counter } from "./fleet.ts";

const refusals = [
  ["NOLOGIN", /not permitted to log in/],
  ["CONNECTION LIMIT 0", /too many connections/],
] as const;

Deno.test(
  "PostgreSQL: under traffic, calls fail while connections are refused, and succeed afterwards",
  {
    ignore: needs("postgres"),
  },
  async () => {
    await using server = await PostgresServer.start();
    const admin = await server.newDatabase(), url = new URL(admin);
    await sql(admin, "CREATE ROLE shop LOGIN");
    await sql(admin, "GRANT ALL ON SCHEMA public TO shop");
    url.username = "shop";
    await using node = await startNode({
      topologies: {},
      warnings: false,
      durable: { store: url.href },
    });
    node.host("counter", counter);
    const actor = node.actor("counter", "1"), add = { type: "add" };
    await actor.ask(add, { timeoutMs: 60_000 });
    const callAll = () =>
      Promise.allSettled([
        node.list("counter"),
        actor.enqueue(add),
        actor.ask(add, { timeoutMs: 1_000 }),
        actor.snapshot({ timeoutMs: 1_000 }),
      ]);

    for (const [change, message] of refusals) {
      await sql(admin, `ALTER ROLE shop ${change}`);
      await eventually(async () =>
        assert.deepEqual(
          await sql(
            admin,
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop'",
          ),
          [],
        )
      );
      let isSettled = false;
      const burst = Promise.all(Array.from({ length: 20 }, callAll))
        .finally(() => isSettled = true);
      const traffic = [];
      while (!isSettled) {
        assert(traffic.push(callAll()) < 1_000, "the first calls hang");
        await sleep(40);
      }
      const reasons = (await burst).flat()
        .map((each) =>
          "reason" in each ? each.reason : assert.fail("answered")
        );
      assert.match(reasons.join(), message);
      await sql(admin, "ALTER ROLE shop LOGIN CONNECTION LIMIT -1");
      await Promise.all(traffic);
      await actor.ask(add, { timeoutMs: 60_000 });
    }
  },
);
