/**
 * A store keeps long texts of leases, and downloads them again only after a change. Whatever it keeps, a renewal must return
 * exactly what the table holds.
 *
 * @module
 */
import assert from "node:assert/strict";
import { PostgresStore } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql, withPort } from "../support/postgres.ts";
import { isFullRun, propertySeed } from "../support/sim_scenario.ts";
import { TcpLink } from "../support/tcp_link.ts";
import { CountingPool } from "./counting_pool.ts";

const ignore = needs("postgres", "pgbouncer"), seed = propertySeed;

let server: PostgresServer;
Deno.test.beforeAll(async () => {
  if (!ignore) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

async function renew(
  store: PostgresStore,
  about: string,
): Promise<Record<string, string>> {
  const leases = await store.renewLease("own", about);
  return Object.fromEntries(leases.map(({ id, about }) => [id, about]));
}

Deno.test(
  `behind PgBouncer, renewals follow leases that come, go and change (seed ${seed})`,
  { ignore },
  async () => {
    await using pooler = await server.pooler();
    const url = withPort(await server.newDatabase(), pooler.port);
    await using store = new PostgresStore(url);
    await using other = new PostgresStore(url);
    await store.open();
    await other.open();
    const random = new SeededRandom(seed);
    const oneOf = (all: readonly string[]) =>
      all[Math.floor(random.next() * all.length)]!;
    const texts = [
      "",
      "{}",
      "é'?".repeat(700),
      "x".repeat(3_000),
      "y".repeat(30_000),
    ];
    const expected: Record<string, string> = { own: "{}" };
    await store.takeLease("own", "{}");
    for (let step = 0; step < (isFullRun ? 3_000 : 300); step++) {
      const id = oneOf(["a", "b", "c"]),
        change = oneOf(["write", "end", "own", "none"]);
      // This renewal overlaps with the change, and with the next renewal.
      if (change === "own") expected.own = oneOf(texts);
      const early = renew(store, expected.own!);
      if (change === "write") {
        const about = expected[id] = oneOf(texts);
        await other.takeLease(id, about);
        await other.renewLease(id, about);
      } else if (change === "end") {
        await other.endLease(id);
        delete expected[id];
      }
      assert.deepEqual(await renew(store, expected.own!), expected);
      assert.ok(
        Object.values(await early).every((text) => texts.includes(text)),
      );
    }
  },
);

Deno.test(
  "only long texts of leases change the statement, and are not sent again",
  { ignore },
  async () => {
    await using pool = new CountingPool(await server.newDatabase());
    await using store = new PostgresStore(pool);
    await store.open();
    await store.takeLease("own", "");
    for (const length of [3_999, 4_000, 100]) {
      const own = "x".repeat(length), isShort = length < 4_000;
      await renew(store, own);
      await renew(store, own);
      for (let n = 0; n < 3; n++) {
        const before = pool.receivedChars;
        assert.deepEqual(await renew(store, own), { own });
        assert.equal(pool.receivedChars - before > length, isShort);
        assert.equal(
          /SELECT id, renewals, about FROM \S*durable_lease/.test(
            pool.lastText,
          ),
          isShort,
        );
      }
    }
  },
);

Deno.test("after a failover, renewals return the texts that the standby has", {
  ignore,
}, async () => {
  const url = await server.newDatabase(), own = "x".repeat(5_000);
  await using link = await TcpLink.to(server.port);
  await using store = new PostgresStore(withPort(url, link.port));
  await store.open();
  await store.takeLease("own", own);
  await store.takeLease("other", "replicated");
  await using standby = await server.standby();
  await standby.promote();
  await sql(url, "UPDATE durable_lease SET about = 'lost' WHERE id = 'other'");
  for (let n = 0; n < 3; n++) {
    assert.deepEqual(await renew(store, own), { own, other: "lost" });
  }
  link.target = standby.port;
  link.reset();
  let first: unknown;
  await eventually(async () => {
    first = await renew(store, own);
  });
  assert.deepEqual(first, { own, other: "replicated" });
  assert.deepEqual(await renew(store, own), first);
});
