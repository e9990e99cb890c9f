/**
 * How much an actor remembers of its messages, and when it asks the store about them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isOutside, moveOut } from "../../src/durable/format/receipts.ts";
import { newBookkeeping } from "../../src/durable/format/record.ts";
import { accepted, rejected, Rig, row, rowOf } from "./activation_rig.ts";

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
