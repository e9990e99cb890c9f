/**
 * Creates and migrates the tables in PostgreSQL.
 *
 * @module
 */
import {
  type Addition,
  additions,
  type PostgresIndex,
} from "../sql/additions.ts";
import { codeOf } from "./postgres_errors.ts";
import type { Execute } from "./postgres_pool.ts";
import { migrations } from "./postgres_schema.ts";
import type { Tables } from "./postgres_tables.ts";

/** Longest migration, in ms. That of the first schema rewrites the table. */
const MIGRATE_MS = 3_600_000;

/** How long a migration tries to get its locks, in ms. */
const LOCKED_MS = 60_000;

/** Time between two looks at an index that is not ready, in ms. It is random up to this, so that starting nodes seldom build at once. */
const INDEX_PAUSE_MS = 500;

/** Brings the tables up to date. If they are, the role needs no right to change them. */
export async function migrate(
  execute: Execute,
  { schema, version, missing }: Tables,
  wanted: readonly Addition[] = additions,
): Promise<void> {
  try {
    if (version < migrations.length || missing.length > 0) {
      await change(execute, migrateText(schema, missing));
    }
    for (const index of wanted.flatMap((each) => each.postgresIndexes ?? [])) {
      await buildIndex(execute, schema, index);
    }
    for (const addition of wanted) await fill(execute, schema, addition);
  } catch (error) {
    const role = {
      "42501": `${version === 0 ? "may create" : "owns"} the tables`,
      "57014": "has no statement_timeout",
    }[codeOf(error)];
    if (role === undefined) throw error;
    const { message, cause } = error as Error;
    throw new Error(
      `${message}. Run "rookery durable migrate" with a role that ${role}`,
      { cause },
    );
  }
}

async function change(execute: Execute, text: string): Promise<void> {
  const untilMs = performance.now() + LOCKED_MS;
  while (true) {
    try {
      return void await execute({ text }, MIGRATE_MS);
    } catch (error) {
      if (codeOf(error) !== "55P03" || performance.now() > untilMs) throw error;
    }
  }
}

/**
 * Builds an index without blocking writes, or waits for the node that does. That can't be a part of a transaction, so the
 * catalog tells how far it got: a build that was interrupted leaves an invalid index.
 */
async function buildIndex(
  execute: Execute,
  schema: string,
  { name, table, on }: PostgresIndex,
): Promise<void> {
  const untilMs = performance.now() + MIGRATE_MS;
  for (let isFirst = true; performance.now() < untilMs; isFirst = false) {
    const [found] = await execute({
      text:
        `SELECT (SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass($1)) AS valid,
        EXISTS (SELECT FROM pg_stat_progress_create_index JOIN pg_locks USING (pid)
          WHERE datname = current_database() AND relation = $2::regclass) AS building`,
      values: [`${schema}.${name}`, `${schema}.${table}`],
    });
    if (found?.valid) return;
    if (isFirst || found?.building) {
      await execute({
        text: `SELECT pg_sleep(random() * ${INDEX_PAUSE_MS / 1_000})`,
      }, MIGRATE_MS);
      continue;
    }
    const text = found?.valid === false
      ? `DROP INDEX CONCURRENTLY IF EXISTS ${schema}.${name}`
      : `CREATE INDEX CONCURRENTLY IF NOT EXISTS ${name} ON ${schema}.${table} ${on}`;
    await change(execute, text);
  }
  throw new Error(
    `Cannot use PostgreSQL: the index ${name} is still being built`,
  );
}

/** Fills a new table from the old ones, unless some node has finished that. */
async function fill(
  execute: Execute,
  schema: string,
  { name, postgresFill }: Addition,
): Promise<void> {
  if (!postgresFill) return;
  const records = `${schema}.durable_addition`, values = [`${name} filled`];
  const text = `SELECT FROM ${records} WHERE name = $1`;
  if ((await execute({ text, values })).length > 0) return;
  for (let last: unknown = '["", ""]'; last !== undefined;) {
    const page = { text: postgresFill(schema), values: [last] };
    last = (await execute(page, MIGRATE_MS))[0]?.last;
  }
  await execute({ text: `INSERT INTO ${records} VALUES ($1)`, values });
}

/**
 * Runs statements that lock tables. While a lock is awaited, all other queries of the table wait behind it. So the wait is
 * short, and a pause follows, in which the advisory lock keeps other starting nodes away.
 *
 * Autovacuum yields only to a lock that has waited for `deadlock_timeout`. So all tables get a weaker lock first, which blocks
 * no query.
 */
function locking(statements: string): string {
  return `
  BEGIN
    PERFORM set_config('lock_timeout', (setting::bigint + 2000)::text, true) FROM pg_settings WHERE name = 'deadlock_timeout';
    FOR added IN SELECT * FROM ${objects} WHERE kind = 'TABLE' ORDER BY name LOOP
      EXECUTE format('LOCK %s IN SHARE UPDATE EXCLUSIVE MODE', added.name);
    END LOOP;
    SET LOCAL lock_timeout = '250ms';
    ${statements}
  EXCEPTION WHEN lock_not_available THEN
    PERFORM pg_sleep(1);
    RAISE lock_not_available USING MESSAGE =
      'the tables must be migrated, but a long transaction such as a backup, or a vacuum that does not yield, uses them. Try again when it has ended';
  END;`;
}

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
function migrateText(schema: string, missing: readonly Addition[]): string {
  const steps = migrations.map((text, index) => `
    IF version_before <= ${index} THEN
      ${text}
      INSERT INTO durable_schema VALUES (${index + 1});
    END IF;`);
  const added = missing.map(({ name, postgres = "", postgresIndexes = [] }) => {
    const indexes = postgresIndexes.map((index) =>
      `CREATE INDEX ${index.name} ON ${index.table} ${index.on};`
    );
    return `
    IF NOT EXISTS (SELECT FROM durable_addition WHERE name = '${name}') THEN
      ${locking(postgres)}
      IF version_before = 0 THEN ${indexes.join("")} END IF;
      INSERT INTO durable_addition VALUES ('${name}');
    END IF;`;
  });
  // The records have no keys, so that a restore of data alone can add its own.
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
      known = ARRAY(SELECT name FROM ${objects});
      CREATE TABLE IF NOT EXISTS durable_addition (name text NOT NULL);
      IF version_before BETWEEN 1 AND ${migrations.length - 1} THEN ${
    locking("LOCK durable_actor, durable_history;")
  } END IF;
      ${steps.join("")}
      ${added.join("")}
      IF version_before > 0 THEN ${copyGrants} END IF;
    END $migrate$`;
}
