/**
 * How much an actor remembers of its messages, and when it asks the store about them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isOutside, moveOut } from "../../src/durable/format/receipts.ts";
import {
  encodeRecord,
  newBookkeeping,
  parseRecord,
} from "../../src/durable/format/record.ts";
import { accepted, rejected, Rig, row, rowOf } from "./activation_rig.ts";

Deno.test("a state keeps the latest 1,000 senders and 256 answers", () => {
  const bookkeeping = newBookkeeping("1");
  for (let n = 1; n <= 1_001; n++) {
    bookkeeping.senders.push({ from: `${n}`, n, first: n });
    bookkeeping.answers.push([`${n}`, "deleted"]);
  }
  const { senders, answers } =
    parseRecord(encodeRecord("{}", bookkeeping, Infinity)).bookkeeping;
  assert.deepEqual([senders.length, senders[0]!.from], [1_000, "2"]);
  assert.deepEqual([answers.length, answers.at(-1)![0]], [256, "1001"]);
});

Deno.test("an unknown request needs the store only once receipts have left the state", () => {
  const bookkeeping = newBookkeeping("1");
  bookkeeping.answers.push(["first", "deleted"]);
  assert.equal(isOutside(bookkeeping, { id: "second" }), false);
  moveOut(bookkeeping, { machineLength: 0, seq: 1, wallMs: 0 });
  assert.equal(isOutside(bookkeeping, { id: "second" }), true);
});

Deno.test("one rejected append doesn't make all later requests read their receipts", () => {
  const rig = new Rig().ask("add", { id: "first" }).give(row(undefined));
  const stored = rowOf(rig.append);
  rig.host.checksUnseen = true;
  rig.give(accepted).ask("add", { id: "second" }).give(rejected, row(stored));
  assert.equal(rig.state, "loading receipts");
  rig.give({ type: "receipts", found: [] }, accepted);
  assert.equal(rig.ask("add", { id: "third" }).state, "writing");
});
