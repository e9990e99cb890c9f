/**
 * Warnings of what can't work.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromDurable } from "rookery/durable";
import { createMachine, setup } from "xstate";
import { room, saved, SavingNodes } from "./nodes.ts";

const warningsOf = (all: SavingNodes): string[] =>
  [...all.seen("state_warning"), ...all.seen("store_warning")].map((
    { message },
  ) => message);

Deno.test("host warns once of fromDurable in a machine that isn't durable, also in a child machine", async () => {
  const child = createMachine({
    invoke: { src: fromDurable("payment") as any },
  });
  const lot = setup({ actors: { child } }).createMachine({});
  for (const store of [saved.store, false, undefined]) {
    await using all = new SavingNodes();
    const node = await all.saving(lot, { store });
    node.host("room", lot, { store, replace: true });
    await all.pass(1);
    const named = warningsOf(all).map((text) =>
      text.includes('fromDurable("payment")')
    );
    assert.deepEqual(named, store === undefined ? [] : [true]);
  }
});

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
