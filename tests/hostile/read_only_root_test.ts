/**
 * SQLite where only the store's folder is writable, as in a container with a read-only root.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
// Fetches what the program imports, because Deno's cache may be read-only for it.
import "../../mod.ts";
import { root } from "../architecture/source.ts";
import { needs } from "../support/needs.ts";

/** Runs a command with read-only temporary folders, except for the folder `$0`. */
const readOnly = `
  set -e
  unset TMPDIR SQLITE_TMPDIR
  mount --bind "$0" "$0"
  for each in /tmp /var/tmp /usr/tmp; do
    [ -d $each ] || continue
    mount --rbind $each $each
    mount -o remount,bind,ro $each
  done
  cd /tmp
  exec "$@"`;

const largeStates = `
  import { startNode } from "rookery";
  import { assign, createMachine } from "xstate";
  await using node = await startNode({ topologies: {}, durable: { store: Deno.args[0] } });
  node.host("note", createMachine({
    context: { text: "" },
    on: { edit: { actions: assign({ text: ({ event }) => event.text }) } },
  }));
  for (const letter of "abcde") {
    const edit = { type: "edit", text: letter.repeat(100_000) };
    const { context } = await node.actor("note", "1").ask(edit, { timeoutMs: 60_000 });
    console.log(context.text[0]);
  }`;

/** Prints where the connection of `durable copy` keeps temporary data: 0 in files, 2 in memory. */
const largeTable = `
  import { SqliteConnection } from "${root}src/durable/store/copy/sqlite_connection.ts";
  await using connection = new SqliteConnection(Deno.args[0], true);
  await connection.query("CREATE TEMP TABLE large AS SELECT zeroblob(5000000)");
  console.log(JSON.stringify(await connection.query("PRAGMA temp_store")));`;

Deno.test("SQLite works without a temporary folder", {
  ignore: needs("unshare", "mount") || Deno.uid() !== 0,
}, async (test) => {
  await using made = new AsyncDisposableStack();
  const parent = await Deno.makeTempDir({ dir: "/tmp" });
  made.defer(() => Deno.remove(parent, { recursive: true }));
  const writable = `${parent}/ada's data`;
  await Deno.mkdir(writable);
  const config = fileURLToPath(new URL("deno.json", root));
  const run = (program: string, file: string): string =>
    execFileSync("unshare", [
      ...["--mount", "sh", "-c", readOnly, writable],
      ...[Deno.execPath(), "eval", `--config=${config}`, program, file],
    ], { encoding: "utf8" });

  await test.step("a node stores large states", () => {
    assert.equal(run(largeStates, `${writable}/notes.db`), "a\nb\nc\nd\ne\n");
  });

  await test.step("a copy uses memory only if the store's folder is read-only too", () => {
    assert.equal(
      run(largeTable, `${writable}/notes.db`),
      '[{"temp_store":0}]\n',
    );
    Deno.writeTextFileSync(`${parent}/empty.db`, "");
    assert.equal(run(largeTable, `${parent}/empty.db`), '[{"temp_store":2}]\n');
  });
});
