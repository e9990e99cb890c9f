import { SqliteStore } from "../../src/durable/store/sqlite/sqlite_store.ts";
import { testStore } from "./store_conformance.ts";

testStore("SQLite", async (options) => {
  const folder = await Deno.makeTempDir();
  const stores = [1, 2].map(() => new SqliteStore(`${folder}/a.db`, options));
  const [one, other] = stores as [SqliteStore, SqliteStore];
  await Promise.all(stores.map((store) => store.open()));
  return {
    one,
    other,
    async [Symbol.asyncDispose]() {
      await Promise.all(stores.map((store) => store[Symbol.asyncDispose]()));
      await Deno.remove(folder, { recursive: true });
    },
  };
});
