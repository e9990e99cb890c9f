import assert from "node:assert/strict";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";
import { testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs, unusual } from "./stored/bank.ts";
import { startLedgers } from "./stored/refused/ledger.ts";

testDatabases("stored/refused", async (_, source) => {
  async function refused(...words: string[]) {
    const { code, out, err } = await ran(
      ["durable", "refused", "ledger", ...words, "--json", "--store", source],
      () => assert.fail(),
    );
    assert.equal(code, 0, err);
    return JSON.parse(out.join(""));
  }

  await using node = await startLedgers(source, crashedAtMs + minuteMs, false);
  const listed: { id: string; error: string }[] = await refused();
  assert.deepEqual(listed.map(({ id, error }) => `${id} ${error}`), [
    "ledger/enqueued TypeError: no price",
    "ledger/enqueued TypeError: no price",
    "ledger/sent TypeError: no price",
  ]);

  assert.deepEqual(await refused("--retry", "--all"), { count: 3 });
  const booked = { enqueued: [1, unusual], sent: [3] };
  for (const [key, entries] of Object.entries(booked)) {
    await eventually(async () => {
      const { context } = await node.actor("ledger", key).snapshot();
      assert.deepEqual(context, { entries });
    });
  }
  assert.deepEqual(await refused(), []);
});
