/**
 * Finds, creates and migrates the tables in PostgreSQL.
 *
 * @module
 */
import type { Statement } from "./postgres_pool.ts";
import { migrations } from "./postgres_schema.ts";
import type { Row } from "../sql/sql.ts";

/** Longest migration, in ms. That of the first schema rewrites the table. */
const MIGRATE_MS = 3_600_000;

/** How long a migration tries to get its locks, in ms. */
const LOCKED_MS = 60_000;

type Execute = (
  statement: Statement,
  limitMs?: number,
) => Promise<readonly Row[]>;

export interface Tables {
  /** The quoted name of the schema that has them, or will have them. */
  readonly schema: string;
  /** 0 if there are none. */
  readonly version: number;
  /** The last character in the encoding of the database, if that has one byte for each. */
  readonly lastCharacter: string | undefined;
  readonly warnings: readonly string[];
}

/** Looks in the schema `named`, or else in the whole search path. Changes nothing. */
export async function findTables(
  execute: Execute,
  named: string | undefined,
): Promise<Tables> {
  const [found = {}] = await execute({
    text:
      `SELECT quote_ident($1) AS named, quote_ident(current_schema()) AS current,
      (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('durable_schema')) AS on_path,
      to_regclass(concat(quote_ident($1) || '.', 'durable_schema'))::text AS existing,
      current_setting('synchronous_commit') AS commits, getdatabaseencoding() AS encoding,
      CASE WHEN getdatabaseencoding() ~ '^(LATIN|KOI|WIN125[012])' THEN chr(255) END AS last`,
    values: [named ?? null],
  });
  const schema = found.named ?? found.on_path ?? found.current;
  if (typeof schema !== "string") {
    throw new Error(
      'Cannot use PostgreSQL: the search path has no schema that this role may use. Create one, or set "schema"',
    );
  }
  const text = `SELECT max(version) AS version FROM ${schema}.durable_schema`;
  const [row] = found.existing ? await execute({ text }) : [];
  const version = Number(row?.version ?? 0);
  if (version > migrations.length) {
    throw new Error(
      `Cannot use PostgreSQL: a newer version of Rookery wrote the tables (schema ${version}, this version knows ${migrations.length})`,
    );
  }
  const warnings = [
    found.commits === "off" &&
    "PostgreSQL has synchronous_commit=off, so a crash of the server can lose acknowledged events. Run ALTER ROLE CURRENT_USER SET synchronous_commit = on",
    found.encoding !== "UTF8" &&
    `The database has the encoding ${found.encoding}, which may refuse some characters in keys and states. Create it with ENCODING 'UTF8'`,
    !found.existing && found.on_path &&
    `The schema ${schema} has no actors yet. Those in the schema ${found.on_path} are not used. To use them, don't set "schema"`,
  ].filter((warning) => typeof warning === "string");
  const lastCharacter = typeof found.last === "string" ? found.last : undefined;
  return { schema, version, lastCharacter, warnings };
}

/** Brings the tables up to date. If they are, the role needs no right to change them. */
export async function migrate(
  execute: Execute,
  { schema, version }: Tables,
): Promise<void> {
  if (version === migrations.length) return;
  const untilMs = performance.now() + LOCKED_MS;
  while (true) {
    try {
      await execute({ text: migrateText(schema) }, MIGRATE_MS);
      return;
    } catch (error) {
      const { message, cause } = error as Error;
      const code = (cause as { code?: string } | undefined)?.code;
      if (code === "55P03" && performance.now() < untilMs) continue;
      if (code !== "42501") throw error;
      throw new Error(
        `${message}. Run "rookery durable migrate" with a role that ${
          version === 0 ? "may create" : "owns"
        } the tables`,
        { cause },
      );
    }
  }
}

/**
 * While a lock is awaited, all other queries of the table wait behind it. So the wait is short, and a pause follows, in which
 * the advisory lock keeps other starting nodes away. The weaker lock blocks no query, and makes autovacuum yield.
 */
const lockTables = `
  BEGIN
    SET LOCAL lock_timeout = '3s';
    LOCK durable_actor, durable_history IN SHARE UPDATE EXCLUSIVE MODE;
    SET LOCAL lock_timeout = '250ms';
    LOCK durable_actor, durable_history;
  EXCEPTION WHEN lock_not_available THEN
    PERFORM pg_sleep(1);
    RAISE lock_not_available USING MESSAGE =
      'the tables must be migrated, but a long transaction such as a backup uses them. Try again when it has ended';
  END;`;

/** The tables and routines of the store. */
const objects = `(
  SELECT 'TABLE' AS kind, oid::regclass::text AS name FROM pg_class
    WHERE relnamespace = place::regnamespace AND relkind = 'r' AND starts_with(relname, 'durable_')
  UNION ALL SELECT 'ROUTINE', oid::regprocedure::text FROM pg_proc
    WHERE pronamespace = place::regnamespace AND starts_with(proname, 'durable_')) AS objects`;

/** Gives what is new the owner, the readers and the writers of the table of actors. */
const copyGrants = `
  SELECT relowner, coalesce(relacl, acldefault('r', relowner)) AS acl INTO model FROM pg_class
    WHERE oid = 'durable_actor'::regclass;
  FOR added IN SELECT * FROM ${objects} WHERE name <> ALL (known) LOOP
    IF has_schema_privilege(model.relowner, place::regnamespace::oid, 'CREATE') THEN
      EXECUTE format('ALTER %s %s OWNER TO %s', added.kind, added.name, model.relowner::regrole);
    END IF;
    FOR granted IN SELECT * FROM aclexplode(model.acl) WHERE privilege_type IN ('SELECT', 'UPDATE') LOOP
      EXECUTE format('GRANT %s ON %s %s TO %s',
        CASE WHEN added.kind = 'ROUTINE' THEN 'EXECUTE' WHEN granted.privilege_type = 'SELECT' THEN 'SELECT'
          ELSE 'INSERT, UPDATE, DELETE' END,
        added.kind, added.name, CASE WHEN granted.grantee = 0 THEN 'PUBLIC' ELSE granted.grantee::regrole::text END);
    END LOOP;
  END LOOP;`;

/** Does nothing if another node was first. Several statements in one query are one transaction. */
function migrateText(schema: string): string {
  const steps = migrations.map((text, index) => `
    IF version_before <= ${index} THEN
      ${text}
      INSERT INTO durable_schema VALUES (${index + 1});
    END IF;`);
  return `
    SET LOCAL statement_timeout = 0;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SELECT set_config(name, '0', true) FROM pg_settings WHERE name IN ('lock_timeout', 'transaction_timeout');
    SELECT pg_advisory_xact_lock(7665539001);
    SET LOCAL search_path = ${schema};
    DO $migrate$
    DECLARE place text = current_setting('search_path'); version_before int; known text[];
      model record; added record; granted record;
    BEGIN
      IF NOT EXISTS (SELECT FROM pg_namespace WHERE quote_ident(nspname) = place) THEN
        EXECUTE 'CREATE SCHEMA ' || place;
      END IF;
      CREATE TABLE IF NOT EXISTS durable_schema (version int NOT NULL);
      version_before = (SELECT coalesce(max(version), 0) FROM durable_schema);
      IF version_before >= ${migrations.length} THEN RETURN; END IF;
      known = ARRAY(SELECT name FROM ${objects});
      IF version_before > 0 THEN ${lockTables} END IF;
      ${steps.join("")}
      IF version_before > 0 THEN ${copyGrants} END IF;
    END $migrate$`;
}
