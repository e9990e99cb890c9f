/**
 * Warnings of what can't work.
 *
 * @module
 */
import assert from "node:assert/strict";
import { room, SavingNodes } from "./nodes.ts";

const warningsOf = (all: SavingNodes): string[] =>
  [...all.seen("state_warning"), ...all.seen("store_warning")].map((
    { message },
  ) => message);

Deno.test("hosts that share a store but no connection warn once each, even with the same name", async () => {
  await using all = new SavingNodes();
  for (const _ of "ab") {
    await all.saving(room, {}, { name: "n@host", distribution: undefined });
  }
  for (const ms of [6_500, 20_000]) {
    await all.pass(ms);
    const named = warningsOf(all).map((text) =>
      /^n@host saves room .*cookie/.test(text)
    );
    assert.deepEqual(named, [true, true]);
  }
});

Deno.test("the lease of a host that has died is no cause for that warning", async () => {
  await using all = new SavingNodes();
  all.cut.add(await all.saving(room, {}, { distribution: undefined }));
  await all.saving(room, {}, { distribution: undefined });
  await all.pass(10_000);
  assert.deepEqual(warningsOf(all), []);
  all.cut.clear();
});
