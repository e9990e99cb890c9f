/**
 * Appends to a few actors in the SQLite file of its argument until it is killed. It prints the id and the number of each
 * accepted append, or the error that ends it.
 *
 * @module
 */
import { groupAppends } from "./grouped.ts";
import { SqliteStore } from "../../src/durable/store/sqlite/sqlite_store.ts";
import { appendOf } from "./append_of.ts";

const store = new SqliteStore(Deno.args[0]!);
try {
  await store.open();
  const append = groupAppends(store);
  await Promise.all(["order/a", "order/b", "order/c"].map(async (id) => {
    for (let seq = 0; await append(appendOf(id, { seq })); seq++) {
      console.log(`${id} ${seq + 1}`);
    }
  }));
} catch (error) {
  console.log((error as Error).message);
}
await store[Symbol.asyncDispose]();
