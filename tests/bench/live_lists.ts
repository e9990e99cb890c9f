/**
 * What live lists read from PostgreSQL with 100,000 actors: `deno run -A tests/bench/live_lists.ts [LISTS...]`. Each list shows
 * the 50 latest changes of one tenant, and an unconnected replica makes the changes.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { fromList, PostgresStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { intercepted } from "../support/store_link.ts";

const ACTORS = 100_000, CHANGES = 200, PHASE_MS = 10_000;

const ticket = createMachine({
  context: { tenant: "" },
  on: { set: { actions: assign({ tenant: ({ event }) => event.tenant }) } },
});

await using server = await PostgresServer.start();
for (const lists of Deno.args.length > 0 ? Deno.args : ["100", "1000"]) {
  await measure(await server.newSchema(), Number(lists));
}

async function measure(url: string, lists: number): Promise<void> {
  let statements = 0, rows = 0;
  await using store = new PostgresStore(url);
  const counting = intercepted(store, async (call, method) => {
    const result = await call();
    if (/^(list|load|count|findValues)/.test(String(method))) {
      statements++;
      rows += Array.isArray(result) ? result.length : 1;
    }
    return result;
  });
  const start = (store: string | typeof counting) =>
    startNode({ topologies: {}, durable: { store, lease_ms: 60_000 } });
  await using writer = await start(url);
  writer.host("ticket", ticket, {
    index: { tenant: ({ context }) => context.tenant },
  });
  const set = (key: string, tenant: string) =>
    writer.actor("ticket", key)
      .ask({ type: "set", tenant }, { timeoutMs: 60_000 });
  const tenants = Array.from({ length: lists }, (_, n) => `t${n}`);
  await Promise.all(tenants.map((tenant) => set(tenant, tenant)));
  await writer.count("ticket", { where: { tenant: "t0" } });
  await sql(url, copies(ACTORS / lists - 1));

  await using web = await start(counting);
  const inbox = fromList("ticket", (tenant) => (
    { where: { tenant }, order: "changed", limit: 50 }
  ));
  web.host("inbox", inbox, { store: false, idleMs: 10_000 });
  const firsts = new Map<string, { key?: string; atMs: number }>();
  const table: object[] = [];
  async function phase(name: string, run: () => Promise<object | void>) {
    statements = rows = 0;
    const startMs = performance.now(), before = process.cpuUsage();
    const more = await run(), { user, system } = process.cpuUsage(before);
    const ms = Math.round(performance.now() - startMs);
    const cpuMs = Math.round((user + system) / 1_000);
    table.push({ lists, name, statements, rows, ms, cpuMs, ...more });
    return rows;
  }

  await phase("opening", async () => {
    for (const tenant of tenants) {
      web.actor("inbox", tenant).subscribe(({ value, context }) => {
        if (value !== "live") return;
        const { key } = context.actors[0];
        firsts.set(tenant, { key, atMs: performance.now() });
      });
    }
    await eventually(() => assert.equal(firsts.size, lists));
  });
  await sleep(3_000);
  const idle = await phase("idle", () => sleep(PHASE_MS));
  const busy = await phase(`${CHANGES} changes`, async () => {
    const delays = await Promise.all(
      Array.from({ length: CHANGES }, async (_, n) => {
        await sleep(n * PHASE_MS / CHANGES);
        const tenant = tenants[n % lists]!, key = `${tenant}-${n % 97 + 1}`;
        await set(key, tenant);
        const storedAtMs = performance.now();
        await eventually(() => assert.equal(firsts.get(tenant)!.key, key));
        return Math.round(firsts.get(tenant)!.atMs - storedAtMs);
      }),
    );
    delays.sort((a, b) => a - b);
    return { medianDelayMs: delays[CHANGES / 2], maxDelayMs: delays.at(-1) };
  });
  console.table(table);
  assert.equal(idle, 0);
  assert.ok(busy <= 2 * CHANGES);
}

/** Copies each actor, which is far faster than creating so many. */
function copies(count: number): string {
  const id = "id || '-' || n", each = `generate_series(1, ${count}) AS n`;
  return `INSERT INTO durable_actor (id, seq, status, value, writer, changed, steps, state, since)
      SELECT ${id}, seq, status, value, writer, changed - n, 0, state, since - n FROM durable_actor, ${each};
    INSERT INTO durable_term SELECT ${id}, field, term, status, value FROM durable_term, ${each};
    INSERT INTO durable_timed_term SELECT ${id}, field, term, status, value, type, since - n FROM durable_timed_term, ${each};
    ANALYZE`;
}
