/**
 * Measures one read of the auction's list on PostgreSQL: `deno run -A tests/bench/live_list.ts`.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { type ByKey, startNode } from "rookery";
import {
  type Fields,
  index,
  readCatalog,
} from "../../docs/examples/auction/server/catalog.ts";
import { lot } from "../../docs/examples/auction/server/lot.ts";
import { eventually } from "../support/eventually.ts";
import { PostgresServer } from "../support/postgres.ts";

const lots = 5_000, batch = 500, reads = 5;

await using server = await PostgresServer.start();
for (const title of ["Vase", "Café"]) {
  await using node = await startNode<{ lot: ByKey<typeof lot, Fields> }>({
    topologies: {},
    durable: { store: await server.newSchema(), lease_ms: 60_000 },
  });
  node.host("lot", lot, {
    store: { everyMs: 1_000 },
    input: (key) => key,
    index,
  });
  const offer = {
    type: "offer",
    by: "ann",
    title,
    startCents: 1,
    seconds: 3_600,
  } as const;
  for (let from = 0; from < lots; from += batch) {
    await Promise.all(
      Array.from(
        { length: batch },
        (_, at) =>
          node.actor("lot", `${from + at}`).ask(offer, { timeoutMs: 60_000 }),
      ),
    );
  }
  await eventually(async () =>
    assert.equal(await node.count("lot", { state: "open" }), lots)
  );
  const startMs = performance.now(), before = process.cpuUsage();
  for (let n = 0; n < reads; n++) {
    assert.equal((await readCatalog(node)).open, lots);
  }
  const { user, system } = process.cpuUsage(before);
  console.log({
    title,
    readMs: Math.round((performance.now() - startMs) / reads),
    cpuMs: Math.round((user + system) / 1_000 / reads),
  });
}
