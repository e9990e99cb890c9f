/**
 * Opens copies of the databases that releases wrote.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

/** `source` is the path or URL of a copy. `before` has the effect ids of the work that the release started, by label. */
type Check = (
  t: Deno.TestContext,
  source: string,
  before: Readonly<Record<string, string>>,
) => Promise<void>;

/** Declares a test for each database in a folder. */
export function testDatabases(folder: string, check: Check): void {
  const parent = new URL(`${folder}/`, import.meta.url);
  for (const { name } of Deno.readDirSync(parent)) {
    const file = new URL(name, parent);
    const title = `the actors in ${folder}/${name} continue`;
    const effectIds = () =>
      JSON.parse(Deno.readTextFileSync(new URL(`${name}.json`, parent)));
    if (name.endsWith(".sqlite")) {
      Deno.test(title, async (t) => {
        await using stack = new AsyncDisposableStack();
        const temporary = await Deno.makeTempDir();
        stack.defer(() => Deno.remove(temporary, { recursive: true }));
        await Deno.writeFile(
          `${temporary}/actors.db`,
          await Deno.readFile(file),
        );
        await check(t, `${temporary}/actors.db`, effectIds());
      });
    } else if (name.endsWith(".pgdump")) {
      const ignore = needs("postgres");
      Deno.test(title, { ignore }, async (t) => {
        await using server = await PostgresServer.start();
        const url = await server.newSchema();
        execFileSync(whereIs("psql")!, ["--set=ON_ERROR_STOP=1", url], {
          input: await Deno.readFile(file),
        });
        await check(t, url, effectIds());
      });
    }
  }
}

export function storeAt(source: string): PostgresStore | SqliteStore {
  return source.startsWith("postgres:")
    ? new PostgresStore(source)
    : new SqliteStore(source);
}
