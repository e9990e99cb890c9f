/**
 * What a copy concludes from the row of its key, without a store.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { durablePartIn } from "../../../src/durable/operate/durable_parts.ts";
import { newBookkeeping } from "../../../src/durable/format/record.ts";
import { descendsFrom, noHead } from "../../../src/keyed/saved/descent.ts";
import { unsaved } from "../../../src/keyed/saved/packed_save.ts";
import { deletionFor, readRow, textOf } from "../../../src/keyed/saved/row.ts";
import { Save } from "../../../src/keyed/saved/save.ts";
import { OneHost } from "../one_host.ts";

const headOf = (seq: number, stamp: string) => ({ ...noHead, seq, stamp });
const origin = { bornMs: 7, moves: 2 };

/** A running key whose run `own` has started from a row with the `seq` 5, and has that row's state. */
function rig() {
  const a = new OneHost(), head = headOf(5, "lease 7 0 earlier/5");
  a.call("room/1");
  const copy = a.host.copies.get("room/1")!, touches: unknown[] = [];
  const from = { ...unsaved(0), head, descent: { first: head, runs: [] } };
  const save = new Save(
    copy,
    "own",
    from,
    (save) => touches.push(save),
    () => true,
  );
  copy.save = save;
  save.noteStored(copy.encoded());
  return { a, save, head, touches };
}

Deno.test("a copy may overwrite the row that it was loaded from, even if a durable host wrote it", () => {
  const first = headOf(3, "a durable host"), descent = { first, runs: ["own"] };
  assert.equal(descendsFrom(first, descent, origin), true);
  assert.equal(descendsFrom({ ...first, seq: 4 }, descent, origin), false);
});

Deno.test("a copy that has come through a host without a store doesn't overwrite what a command has written", () => {
  const descent = { first: noHead, runs: [], unsavedUntil: 2 };
  const may = (seq: number) =>
    descendsFrom(headOf(seq, "lease 7 0 earlier/3"), descent, origin);
  assert.deepEqual([may(3), may(4)], [true, false]);
});

Deno.test("the age of unsaved changes counts from the first of them", () => {
  const { a, save, touches } = rig(), firstMs = a.clock.nowMs();
  for (const _ of "12") a.call("room/1"), a.clock.advance(10);
  assert.deepEqual([save.unsavedSinceMs, touches.length], [firstMs, 1]);
});

Deno.test("a key without a step counts as saved, even if this host would write its state differently", () => {
  const { a, save } = rig();
  const unsaved = () => [save.isChanged, save.lacks(save.content().state)];
  save.noteStored("the text of another host");
  assert.deepEqual(unsaved(), [false, false]);
  a.call("room/1");
  assert.deepEqual(unsaved(), [true, true]);
});

Deno.test("a copy must write again if the row isn't the one that it knows", () => {
  const { save, head } = rig();
  save.adopt(head);
  assert.equal(save.isChanged, false);
  save.adopt(headOf(6, "lease 7 0 own/6"));
  assert.equal(save.isChanged, true);
});

Deno.test("after the database has gone back, a copy doesn't overwrite what another one then saves", () => {
  const { save } = rig(), other = headOf(3, "lease 9 0 other/3");
  assert.equal(save.startedAfter(other), true);
  save.adopt(headOf(2, "lease 7 0 earlier/2"));
  assert.equal(save.startedAfter(other), false);
});

Deno.test("the unsent events of a durable actor keep it from starting as a saved key", () => {
  const bookkeeping: any = { ...newBookkeeping(""), outbox: [{}] };
  assert.equal(durablePartIn(bookkeeping), "unsent events");
});

Deno.test("a deletion removes the schedules that a durable actor has left", () => {
  const schedules = { daily: { cron: "0 0 * * *" } };
  const bookkeeping: any = { ...newBookkeeping(""), schedules };
  const row: any = {
    seq: 1,
    state: textOf(rig().save.content(), bookkeeping, 0),
  };
  const partIn = ({ state }: any) => durablePartIn(readRow(state).bookkeeping);
  assert.equal(partIn(row), "schedules");
  assert.equal(partIn(deletionFor("room/1", row, "a", 0)), undefined);
});
