/**
 * The manual's backup command for SQLite.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { SqliteStore } from "rookery/durable";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { appendOf } from "./append_of.ts";

const guide = new URL("../../docs/guides/production.md", import.meta.url);

Deno.test({
  name: "the manual's backup of a SQLite store finishes while writes go on",
  ignore: needs("sqlite3"),
}, async () => {
  const [, command] = /`sqlite3 orders\.db "(.+?)"`/
    .exec(await Deno.readTextFile(guide))!;
  await using stack = new AsyncDisposableStack();
  const cwd = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(cwd, { recursive: true }));
  const opened = async (file: string): Promise<SqliteStore> => {
    const store = stack.use(new SqliteStore(`${cwd}/${file}`));
    await store.open();
    return store;
  };
  const store = await opened("orders.db");
  const state = JSON.stringify("x".repeat(200_000));
  for (let n = 0; n < 250; n++) {
    await store.append([appendOf(`order/${n}`, { state })]);
  }

  let isRunning = true;
  const backup = promisify(execFile)("sqlite3", ["orders.db", command!], {
    cwd,
    timeout: patienceMs,
  }).then(() => "done", String).finally(() => isRunning = false);
  for (let n = 0; isRunning; n++) await store.append([appendOf(`later/${n}`)]);
  assert.equal(await backup, "done");
  const copy = await opened("copy.db");
  assert.equal((await copy.load("order/249"))?.state, state);
});
