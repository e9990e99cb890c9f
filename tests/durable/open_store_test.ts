import assert from "node:assert/strict";
import { MemoryStore } from "../../src/durable/store/memory_store.ts";
import { openStore } from "../../src/durable/store/open_store.ts";
import { SqliteStore } from "../../src/durable/store/sqlite_store.ts";
import { freePort } from "../support/free_port.ts";

Deno.test("a path opens a SQLite file", async () => {
  const file = await Deno.makeTempFile();
  await using store = await openStore(file);
  assert(store instanceof SqliteStore);
  await store[Symbol.asyncDispose]();
  await Deno.remove(file);
});

Deno.test("a URL opens PostgreSQL, and an error doesn't show its password", async () => {
  const url = `postgresql://me:secret@127.0.0.1:${freePort()}/orders`;
  await assert.rejects(openStore(url), (error: Error) => {
    assert.match(error.message, /Cannot use PostgreSQL: .*ECONNREFUSED/);
    assert(!Deno.inspect(error).includes("secret"));
    return true;
  });
});

Deno.test("a store of your own is used as it is", async () => {
  const store = new MemoryStore();
  assert.equal(await openStore(store), store);
});
