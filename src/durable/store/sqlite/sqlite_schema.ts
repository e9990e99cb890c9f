/**
 * The tables in SQLite. src/durable/README.md describes them.
 *
 * @module
 */
import {
  type Addition,
  additions,
  LOCKED_OUT,
  STILL_IN_USE,
  type TablesFound,
} from "../sql/additions.ts";
import type { Row } from "../sql/sql.ts";
import { UNFINISHED_COPY, UNFINISHED_REASON } from "../sql/unfinished_copy.ts";

/** The part of a database of `node:sqlite` that migrations use. */
interface Database {
  exec(text: string): void;
  prepare(text: string): { all(...values: string[]): readonly Row[] };
}

/** How long to wait for the renewal of a lease, in ms. By default, a node that is alone and idle renews every 2.5 s. */
const RENEWAL_MS = 3_000;

/** Each entry changes the schema from the version before, and locks out older nodes. `additions` follow the last one. */
export const migrations: readonly string[] = [
  // The state is last, so that lists don't read it.
  `CREATE TABLE durable_actor (
    id TEXT PRIMARY KEY,
    type TEXT NOT NULL AS (substr(id, 1, instr(id, '/') - 1)),
    seq INTEGER NOT NULL,
    status TEXT NOT NULL,
    value TEXT NOT NULL,
    due INTEGER,
    writer TEXT NOT NULL,
    changed INTEGER NOT NULL,
    steps INTEGER NOT NULL,
    state TEXT NOT NULL);
  CREATE INDEX durable_actor_due ON durable_actor (due, id) WHERE due IS NOT NULL;
  CREATE INDEX durable_actor_value ON durable_actor (type, status, value, id) WHERE status <> 'deleted';
  CREATE INDEX durable_actor_done ON durable_actor (type, changed) WHERE status = 'done';
  CREATE TABLE durable_history (
    id TEXT, last INTEGER, steps TEXT NOT NULL, PRIMARY KEY (id, last)) WITHOUT ROWID;`,
  `ALTER TABLE durable_actor ADD holder TEXT;
  ALTER TABLE durable_actor ADD lost INTEGER;
  ALTER TABLE durable_actor ADD stamp TEXT;
  ALTER TABLE durable_actor ADD checked INTEGER;
  UPDATE durable_actor SET due = ${Number.MAX_SAFE_INTEGER} WHERE due > ${Number.MAX_SAFE_INTEGER};
  UPDATE durable_actor SET due = 1 WHERE due < 0;
  CREATE TABLE durable_lease (id TEXT PRIMARY KEY, renewals INTEGER NOT NULL, about TEXT NOT NULL) WITHOUT ROWID;
  CREATE TABLE durable_inbox (
    number INTEGER PRIMARY KEY,
    recipient TEXT NOT NULL,
    type TEXT NOT NULL AS (substr(recipient, 1, instr(recipient, '/') - 1)),
    due INTEGER NOT NULL DEFAULT 0,
    body TEXT NOT NULL);
  CREATE INDEX durable_inbox_recipient ON durable_inbox (recipient, number);
  CREATE INDEX durable_inbox_due ON durable_inbox (type, due, recipient);
  CREATE TABLE durable_receipt (
    id TEXT, key TEXT, n INTEGER NOT NULL, expires INTEGER, body TEXT, PRIMARY KEY (id, key));
  CREATE INDEX durable_receipt_expires ON durable_receipt (expires) WHERE expires IS NOT NULL;
  CREATE TABLE durable_ledger (name TEXT PRIMARY KEY, version INTEGER NOT NULL, body TEXT NOT NULL);
  CREATE TABLE durable_ticket (
    id TEXT, work TEXT, queue TEXT NOT NULL, key TEXT NOT NULL, number INTEGER NOT NULL, lease TEXT, due INTEGER NOT NULL,
    PRIMARY KEY (id, work));
  CREATE TABLE durable_term (
    id TEXT, field TEXT, term TEXT NOT NULL, status TEXT NOT NULL, value TEXT NOT NULL, type TEXT NOT NULL,
    PRIMARY KEY (id, field));
  CREATE INDEX durable_ticket_waiting ON durable_ticket (queue, key, number) WHERE lease IS NULL;
  CREATE INDEX durable_ticket_running ON durable_ticket (queue, lease, key) WHERE lease IS NOT NULL;
  CREATE INDEX durable_term_value ON durable_term (type, field, term, status, value, id);
  CREATE TABLE durable_relay (lease TEXT NOT NULL, body TEXT NOT NULL);
  CREATE INDEX durable_relay_lease ON durable_relay (lease);
  CREATE TABLE durable_change (number INTEGER PRIMARY KEY, at INTEGER NOT NULL, lease TEXT, ids TEXT NOT NULL);`,
  // A process of 0.13.0 reads the version only when it starts. Only its appends set `checked`, and only its leases have
  // `knowsFloor`. Without a lease it neither starts work nor keeps actors from other nodes.
  `DROP TRIGGER IF EXISTS durable_fence_insert;
  DROP TRIGGER IF EXISTS durable_fence_update;
  ${
    [
      "INSERT ON durable_actor WHEN NEW.checked IS NOT NULL",
      "UPDATE OF checked ON durable_actor",
      `INSERT ON durable_lease WHEN instr(NEW.about, '"knowsFloor":')`,
      `UPDATE ON durable_lease WHEN instr(NEW.about, '"knowsFloor":')`,
    ].map((event, at) =>
      `CREATE TRIGGER durable_fence_${at} BEFORE ${event} BEGIN SELECT RAISE(ABORT, '${LOCKED_OUT}'); END;`
    ).join("\n")
  }`,
];

/** The version of the tables; 0 if there are none. */
function versionOf(database: Database): number {
  const all = (text: string): readonly Row[] => database.prepare(text).all();
  const tables = "SELECT 1 FROM sqlite_master WHERE name = 'durable_schema'";
  if (all(tables).length === 0) return 0;
  const [row] = all("SELECT max(version) AS version FROM durable_schema");
  const version = Number(row?.version ?? 0);
  if (version <= migrations.length) return version;
  if (version === UNFINISHED_COPY) throw new Error(UNFINISHED_REASON);
  throw new Error(
    `a newer version of Rookery wrote it (schema ${version}, this version knows ${migrations.length})`,
  );
}

export function tablesOf(database: Database): TablesFound {
  const version = versionOf(database);
  if (version === 0) return "none";
  return version < migrations.length ||
      missingOf(database, additions).length > 0
    ? "earlier"
    : "current";
}

function missingOf(
  database: Database,
  wanted: readonly Addition[],
): readonly Addition[] {
  const made = database.prepare("SELECT name FROM durable_addition").all();
  return wanted.filter(({ name, sqlite }) =>
    sqlite !== undefined && !made.some((row) => row.name === name)
  );
}

/**
 * Refuses a file that has only the tables of another program, because two copies of SQLite in one process don't see each
 * other's locks. A file that is a store already must still open, so it gets a warning.
 */
export function checkForeignTables(database: Database): readonly string[] {
  // Litestream adds its tables from a process of its own.
  const foreign = database.prepare(
    "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name",
  ).all().map(({ name }) => String(name))
    .find((name) => !/^(durable|sqlite|_litestream)_/.test(name));
  if (foreign === undefined) return [];
  const text =
    `has tables that aren't Rookery's, such as "${foreign}". If this process opens it with another library, such as better-sqlite3 or libsql, it will be corrupted. Give the store a file of its own`;
  if (versionOf(database) === 0) throw new Error(`it ${text}`);
  return [`The SQLite file ${text}`];
}

/** Throws if a node renews its lease in tables of an earlier version. Call it outside a transaction, which would block that node. */
export function refuseRunningNodes(database: Database): void {
  const version = versionOf(database);
  // The first version has no leases.
  if (version < 2 || version === migrations.length) return;
  // If another process migrates meanwhile, its lease doesn't count.
  const leases = database.prepare(
    `SELECT id || ' ' || renewals AS lease FROM durable_lease WHERE (SELECT max(version) FROM durable_schema) = ${version}`,
  );
  const before = leases.all().map(({ lease }) => lease);
  if (before.length === 0) return;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RENEWAL_MS);
  if (leases.all().some(({ lease }) => !before.includes(lease))) {
    throw new Error(STILL_IN_USE);
  }
}

/** Brings the tables up to date. Call it in a transaction. */
export function migrate(
  database: Database,
  wanted: readonly Addition[] = additions,
): void {
  const version = versionOf(database);
  database.exec(`
    CREATE TABLE IF NOT EXISTS durable_schema (version INTEGER NOT NULL);
    CREATE TABLE IF NOT EXISTS durable_addition (name TEXT NOT NULL)`);
  for (const [index, text] of migrations.entries()) {
    if (index < version) continue;
    database.exec(`${text}; INSERT INTO durable_schema VALUES (${index + 1})`);
  }
  for (const { name, sqlite } of missingOf(database, wanted)) {
    database.exec(sqlite!);
    database.prepare("INSERT INTO durable_addition VALUES (?)").all(name);
  }
}
