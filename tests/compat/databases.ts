/**
 * Opens copies of the databases that releases wrote.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import type { NodeEvent } from "rookery";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { copied } from "../operations/copying.ts";
import { needs, whereIs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { released } from "./checkout.ts";
import { releases } from "./releases.ts";

/**
 * `source` is the path or URL of a copy. `before` has the effect ids of the work that the release started, by label.
 * `hasDigests` is true for databases of 0.14.0 and later, where an id matches only its own event. An older id matches any
 * event, so the checks retry with a different event, whose effect would reveal that the retry was processed.
 */
type Check = (
  t: Deno.TestContext,
  source: string,
  before: Readonly<Record<string, string>>,
  hasDigests: boolean,
) => Promise<void>;

/** The commits before 0.14.0 that have written databases. */
const withoutDigests = [
  "f6ccb7d9",
  "67d04a00",
  ...releases.slice(0, releases.indexOf("7d404f7f")),
];

/** The databases that an ordinary run also copies: the oldest, and one program of the latest release. */
const alwaysCopied = ["stored/f6ccb7d9", `stored/work/${released}`];

/**
 * Declares a test for each database in a folder, and one after a copy to the other kind of database. The folder `stored`
 * already has each release's schema, so an ordinary run takes only the oldest and the latest release from its subfolders.
 */
export function testDatabases(folder: string, check: Check): void {
  const parent = new URL(`${folder}/`, import.meta.url);
  const names = [...Deno.readDirSync(parent)].map(({ name }) => name)
    .filter((name) => /\.(sqlite|pgdump)$/.test(name));
  for (
    const name of isFullRun || folder === "stored"
      ? names
      : oldestAndLatest(names)
  ) {
    const isDump = name.endsWith(".pgdump");
    const commit = name.split(".")[0]!;
    const hasDigests = !withoutDigests.includes(commit);
    const copies = isFullRun || alwaysCopied.includes(`${folder}/${commit}`);
    for (const isCopied of copies ? [false, true] : [false]) {
      const title = `the actors in ${folder}/${name} continue${
        isCopied ? " after a copy" : ""
      }`;
      const ignore = (isDump || isCopied) && needs("postgres");
      Deno.test(title, { ignore }, async (t) => {
        await using stack = new AsyncDisposableStack();
        const input = await Deno.readFile(new URL(name, parent));
        let source = await newPlace(stack, isDump);
        if (isDump) {
          execFileSync(whereIs("psql")!, ["--set=ON_ERROR_STOP=1", source], {
            input,
          });
        } else await Deno.writeFile(source, input);
        if (isCopied) {
          source = await copied(source, await newPlace(stack, !isDump));
        }
        const ids = await Deno.readTextFile(new URL(`${name}.json`, parent));
        await check(t, source, JSON.parse(ids), hasDigests);
      });
    }
  }
}

/**
 * The files of the first release that wrote any of them, and those of the latest release. Files from a commit that
 * `releases.ts` doesn't name belong to a release in preparation, and count too.
 */
function oldestAndLatest(names: readonly string[]): readonly string[] {
  const oldest = releases.find((release) =>
    names.includes(`${release}.sqlite`)
  );
  return names.filter((name) => {
    const commit = name.split(".")[0]!;
    return [oldest, released].includes(commit) || !releases.includes(commit);
  });
}

let server: Promise<PostgresServer> | undefined;

Deno.test.afterAll(async () => await (await server)?.[Symbol.asyncDispose]());

async function newPlace(
  stack: AsyncDisposableStack,
  isPostgres: boolean,
): Promise<string> {
  if (isPostgres) {
    const { port } = await (server ??= PostgresServer.start());
    // The dumps name this schema.
    const url =
      `postgres://test@127.0.0.1:${port}/postgres?options=-csearch_path%3Ds1`;
    await sql(url, "DROP SCHEMA IF EXISTS s1 CASCADE; CREATE SCHEMA s1");
    return url;
  }
  const temporary = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(temporary, { recursive: true }));
  return `${temporary}/actors.db`;
}

export function storeAt(source: string): PostgresStore | SqliteStore {
  return source.startsWith("postgres:")
    ? new PostgresStore(source)
    : new SqliteStore(source);
}

/** The events of these types, except reports of slowness. These nodes have a real clock, so an overloaded machine causes those. */
export function alarmsIn(
  events: readonly NodeEvent[],
  types: RegExp,
): readonly NodeEvent[] {
  const slow = /^(timeout$|The store did not answer within )/;
  return events.filter((event) =>
    types.test(event.type) &&
    !("reason" in event && slow.test(String(event.reason)))
  );
}
