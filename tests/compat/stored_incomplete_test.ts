import assert from "node:assert/strict";
import { testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs } from "./stored/bank.ts";
import { startArchive, types } from "./stored/incomplete/archive.ts";

testDatabases("stored/incomplete", async (t, source) => {
  await using node = await startArchive(source, crashedAtMs + 2 * minuteMs);
  for (const type of types) {
    await t.step(`${type}: lost getters and freed fields throw`, async () => {
      const actor = node.actor(type, "1");
      const { context } = await actor.snapshot({ timeoutMs: 60_000 });
      const { order, scan } = Object(context).kept;
      assert.equal(JSON.stringify(order), '{"total":{"currency":"EUR"}}');
      assert.throws(() => order.total.cents, /total\.cents: it is a getter/);
      assert.equal(scan.title, "a.csv");
      assert.throws(() => scan.file, /context\.file: .* scan has freed/);
      assert.throws(() => JSON.stringify(scan), /has freed/);
    });
  }
});
