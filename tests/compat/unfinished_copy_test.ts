import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { SqliteStore } from "rookery/durable";

Deno.test("a store that 0723c01b marked as an unfinished copy is refused", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir(), path = `${folder}/copy.db`;
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.copyFile(new URL("stored/0723c01b.sqlite", import.meta.url), path);
  const database = new DatabaseSync(path);
  database.exec("INSERT INTO durable_schema VALUES (1000000)");
  database.close();

  const store = stack.use(new SqliteStore(path));
  await assert.rejects(
    () => store.open(),
    /copy into this store has not finished/,
  );
});
