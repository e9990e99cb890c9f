/**
 * Retries and deletions without a node, when someone else has been quicker.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { DurableStore } from "rookery/durable";
import { parseRecord } from "../../src/durable/format/record.ts";
import { deleteDone } from "../../src/durable/operate/delete.ts";
import { retryOf } from "../../src/durable/operate/retry.ts";
import { parked } from "./activation_rig.ts";

Deno.test("a second retry writes nothing, unless it names a step", () => {
  const retried = retryOf("m/1", parked(), 1_000)!;
  assert.equal(retryOf("m/1", retried, 2_000), undefined);
  const { state } = retryOf("m/1", retried, 2_000, ["pay"])!;
  assert.deepEqual(parseRecord(state).bookkeeping.failures!.named, ["pay"]);
});

Deno.test("the deletion of finished actors ends at a page whose actors have all changed", async () => {
  const stored = { state: "", dueAtMs: null, writer: "" };
  let pages = 0;
  const store: Partial<DurableStore> = {
    done: (_type, _beforeMs, limit) => {
      pages++;
      return Promise.resolve(
        Array.from(
          { length: limit },
          (_, key) => ({ ...stored, id: `m/${key}`, seq: 1 }),
        ),
      );
    },
    load: () => Promise.resolve({ ...stored, seq: 2 }),
    append: () => Promise.resolve([]),
  };
  await deleteDone(store as DurableStore, "m", 0, "", () => pages >= 3, 0);
  assert.equal(pages, 1);
});
