/**
 * When a node reads the state of an actor for the loops that follow its runs.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { LogQuery } from "../../src/durable/format/logs.ts";
import { newBookkeeping } from "../../src/durable/format/record.ts";
import { RunCheck } from "../../src/durable/store/log_run_check.ts";

/** Checks pages with the unfinished run "latest" against rows that have no machine. */
function checking() {
  const loaded: string[] = [];
  const state = JSON.stringify({ bookkeeping: newBookkeeping("1") });
  const check = new RunCheck((id) => {
    loaded.push(id);
    return Promise.resolve({ seq: 1, state } as never);
  });
  const checked = (id: string, seq = 1, run?: string) =>
    check.checked({ id, name: "answer", run } as LogQuery, {
      first: 1,
      last: 0,
      start: 1,
      from: 1,
      bodies: [],
      run: { id: "latest", seq },
    });
  return { loaded, checked };
}

Deno.test("the loops of a node share one read of the state for each step", async () => {
  const { loaded, checked } = checking();
  await Promise.all([checked("chat/1"), checked("chat/1")]);
  await checked("chat/1");
  assert.equal(loaded.length, 1);
  await checked("chat/1", 2);
  assert.equal(loaded.length, 2);
});

Deno.test("a loop that follows an earlier run gets its page without a read of the state", async () => {
  const { loaded, checked } = checking();
  const page = await checked("chat/1", 1, "earlier");
  assert.deepEqual([page?.run, loaded], [{ id: "latest", seq: 1 }, []]);
});

Deno.test("a run whose actor has lost its machine without a record of that is unrecorded", async () => {
  const page = await checking().checked("chat/1");
  assert.equal(page?.run?.outcome, "unrecorded");
});

Deno.test("a node remembers the states of at most 10,000 followed actors", async () => {
  const { loaded, checked } = checking();
  for (let key = 0; key <= 10_000; key++) await checked(`chat/${key}`);
  loaded.length = 0;
  await checked("chat/10000");
  await checked("chat/0");
  assert.deepEqual(loaded, ["chat/0"]);
});
