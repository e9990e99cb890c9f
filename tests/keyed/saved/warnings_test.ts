/**
 * Warnings of what can't work, and of rollbacks that change data.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromDurable } from "rookery/durable";
import * as v from "valibot";
import { assign, createMachine, setup } from "xstate";
import { hostedType } from "../../../src/durable/actor/hosted_type.ts";
import { checkStored } from "../../../src/durable/operate/stored_check.ts";
import { newWarnings } from "../../../src/statecharts/fit_warnings.ts";
import {
  isShapeHash,
  versionOf,
} from "../../../src/statecharts/machine_version.ts";
import { removedFields } from "../../../src/statecharts/removed_fields.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

const warningsOf = (all: SavingNodes): string[] =>
  [...all.seen("state_warning"), ...all.seen("store_warning")].map((
    { message },
  ) => message);

const board = (version?: string) =>
  createMachine({
    ...version && { version },
    context: { n: 0, tags: ["urgent"], cards: [{ text: "", colour: "red" }] },
    on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
  });

const earlier = v.object({
  n: v.number(),
  cards: v.array(v.object({ text: v.string() })),
});

for (
  const [kind, store] of Object.entries({
    durable: undefined,
    saved: saved.store,
    unsaved: false,
  })
) {
  Deno.test(`a rollback of ${kind} actors warns once of removed fields, and once of the other version`, async () => {
    await using all = new SavingNodes();
    const next = await all.saving(board("2"), { store });
    for (const key of "123") await all.ask(next, key, add);
    const old = await all.saving(board("1"), { store, context: earlier });
    await all.settle(next.stop());
    for (const key of "123") await all.ask(old, key, add);
    const [version, fields, ...more] = warningsOf(all);
    assert.match(version!, /has version "2", and version "1" continues it/);
    assert.match(
      fields!,
      /removes context\.tags, context\.cards\[\]\.colour from/,
    );
    assert.deepEqual(more, []);
  });
}

Deno.test("durable check counts the actors that a rollback would change, but not what migrate drops", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(board("2"));
  for (const key of "123") await all.ask(node, key, add);
  await all.pass(10);
  const check = async (options: object) => {
    const type = hostedType("room", board("1"), {
      context: earlier,
      ...options,
    });
    return (await checkStored(all.store, "room", type)).warnings;
  };
  assert.deepEqual((await check({}))?.map(({ actors }) => actors), [3, 3]);
  const migrate = (stored: any) => ({
    ...stored,
    context: { n: 0, cards: [] },
  });
  assert.equal(await check({ migrate }), undefined);
});

Deno.test("another version is a cause for a warning only if a program has named one of the two", () => {
  const warns = (own: string | undefined, stored: string) =>
    newWarnings(hostedType("room", board(own)), stored, []).length;
  const hash = versionOf(room);
  assert.deepEqual(
    [
      warns(undefined, hash),
      warns("2", "2"),
      warns(undefined, "2"),
      warns("1", hash),
      warns(undefined, "202612280400"),
    ],
    [0, 0, 1, 1, 1],
  );
  for (const id of keysUpTo(200)) {
    assert.ok(isShapeHash(versionOf(createMachine({ id }))));
  }
});

Deno.test("removed fields are found in collections, and those of a record are named once", () => {
  const stateWith = (item: () => object) => ({
    map: new Map([[1, item()]]),
    set: new Set([item()]),
    players: { ada: item(), bob: item() },
  });
  const before = {
    ...stateWith(() => ({ old: 0 })),
    unset: undefined,
    toString: 1,
  };
  const removed = removedFields(before, stateWith(() => ({ added: 1 })));
  assert.match(
    newWarnings({ machine: {}, version: "" }, "", removed)[0]!.replaceAll(
      "context.",
      "",
    ),
    /removes map\[\]\.old, set\[\]\.old, players\.ada\.old, toString from/,
  );
});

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
