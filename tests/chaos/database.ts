/**
 * The bank's database, as the test reads and changes it.
 *
 * @module
 */
import { DatabaseSync } from "node:sqlite";
import { type PostgresServer, sql } from "../support/postgres.ts";

export interface Database {
  /** The URL or the path. */
  readonly store: string;
  /** Returns the rows as arrays. SQLite takes one statement at a time. */
  query(text: string): Promise<unknown[][]>;
}

/** Creates an empty database on the server, or without one a SQLite file in the folder. */
export async function newDatabase(
  folder: string,
  server?: PostgresServer,
): Promise<Database> {
  const store = server ? await server.newDatabase() : `${folder}/bank.db`;
  const query = (text: string): Promise<unknown[][]> => {
    if (server) return sql(store, text);
    using file = new DatabaseSync(store, { timeout: 30_000 });
    return Promise.resolve(file.prepare(text).all().map(Object.values));
  };
  // Only PostgreSQL takes events in a transaction, and a new SQLite store refuses a file with another table.
  if (server) await query("CREATE TABLE committed (id text)");
  return { store, query };
}

/** When a node had a lease, by the store. */
export interface Lease {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Adds triggers to Rookery's tables, which must exist. Returns a function that lists all leases since then. */
export async function recordLeases(
  { store, query }: Database,
): Promise<() => Promise<Lease[]>> {
  await query(
    "CREATE TABLE lease_log (id text, about text, at_ms double precision)",
  );
  for (const [event, row] of [["INSERT", "NEW"], ["DELETE", "OLD"]]) {
    const insert = `INSERT INTO lease_log VALUES (${row}.id, ${row}.about,`;
    const trigger =
      `CREATE TRIGGER log_${event} AFTER ${event} ON durable_lease FOR EACH ROW`;
    await query(
      store.startsWith("postgres:")
        ? `CREATE FUNCTION log_${event}() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN ${insert} extract(epoch FROM clock_timestamp()) * 1000); RETURN NULL; END $$;
          ${trigger} EXECUTE FUNCTION log_${event}()`
        : `${trigger} BEGIN ${insert} unixepoch('subsec') * 1000); END`,
    );
  }
  return async () =>
    (await query(
      "SELECT min(about), min(at_ms), max(at_ms), count(*) FROM lease_log GROUP BY id",
    ))
      .map(([about, fromMs, toMs, count]) => ({
        node: JSON.parse(String(about)).node,
        fromMs: Math.floor(Number(fromMs)),
        toMs: Number(count) > 1 ? Math.ceil(Number(toMs)) : Infinity,
      }));
}
