/**
 * Finds the tables in PostgreSQL, and risks in the way it is set up.
 *
 * @module
 */
import { type Addition, additions } from "../sql/additions.ts";
import { UNFINISHED_COPY, UNFINISHED_REASON } from "../sql/unfinished_copy.ts";
import type { Execute } from "./postgres_pool.ts";
import { migrations } from "./postgres_schema.ts";

export interface Tables {
  /** The quoted name of the schema that has them, or will have them. */
  readonly schema: string;
  /** 0 if there are none. */
  readonly version: number;
  /** Whether they have the latest version and all additions. */
  readonly isCurrent: boolean;
  readonly warnings: readonly string[];
}

/** Looks in the schema `named`, or else in the whole search path. Changes nothing. */
export async function findTables(
  execute: Execute,
  named: string | undefined,
  wanted: readonly Addition[] = additions,
): Promise<Tables> {
  const [found = {}] = await execute({
    text:
      `SELECT quote_ident($1) AS named, quote_ident(current_schema()) AS current,
      (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('durable_schema')) AS on_path,
      to_regclass(concat(quote_ident($1) || '.', 'durable_schema'))::text AS existing,
      getdatabaseencoding() AS encoding`,
    values: [named ?? null],
  }, "read");
  const schema = found.named ?? found.on_path ?? found.current;
  if (typeof schema !== "string") {
    throw new Error(
      'Cannot use PostgreSQL: the search path has no schema that this role may use. Create one, or set "schema"',
    );
  }
  const [row] = found.existing
    ? await execute({
      text:
        `SELECT max(version) AS version, to_regclass($1)::text AS additions FROM ${schema}.durable_schema`,
      values: [`${schema}.durable_addition`],
    }, "read")
    : [];
  const version = Number(row?.version ?? 0);
  if (version === UNFINISHED_COPY) {
    throw new Error(`Cannot use PostgreSQL: ${UNFINISHED_REASON}`);
  }
  if (version > migrations.length) {
    throw new Error(
      `Cannot use PostgreSQL: a newer version of Rookery wrote the tables (schema ${version}, this version knows ${migrations.length})`,
    );
  }
  const warnings = [
    found.encoding !== "UTF8" &&
    `The database has the encoding ${found.encoding}, which may refuse some characters in keys and states. Create it with ENCODING 'UTF8'`,
    !found.existing && found.on_path &&
    `The schema ${schema} has no actors yet. Those in the schema ${found.on_path} are not used. To use them, don't set "schema"`,
  ].filter((warning) => typeof warning === "string");
  const made = row?.additions
    ? await execute(
      { text: `SELECT name FROM ${schema}.durable_addition` },
      "read",
    )
    : [];
  const isCurrent = version === migrations.length &&
    wanted.every(({ name }) => made.some((row) => row.name === name));
  return { schema, version, isCurrent, warnings };
}

/** Names other roles that default privileges have let into the tables. */
export async function grantWarnings(
  execute: Execute,
  schema: string,
): Promise<readonly string[]> {
  const rows = await execute({
    text:
      `SELECT DISTINCT CASE WHEN has.grantee = 0 THEN 'PUBLIC' ELSE has.grantee::regrole::text END AS role
      FROM pg_class, aclexplode(relacl) AS has, pg_default_acl, aclexplode(defaclacl) AS gets
      WHERE relnamespace = $1::regnamespace AND relkind = 'r' AND starts_with(relname, 'durable_') AND NOT relrowsecurity
        AND defaclobjtype = 'r' AND defaclnamespace IN (0, relnamespace) AND defaclrole = relowner AND gets.grantee = has.grantee
        AND CASE WHEN has.grantee = 0 THEN true ELSE has.grantee <> relowner AND has_schema_privilege(has.grantee, relnamespace, 'USAGE')
          AND NOT (pg_has_role(has.grantee, 'USAGE') AND NOT pg_has_role(relowner, 'USAGE')) END
      ORDER BY 1`,
    values: [schema],
  }, "read");
  const roles = rows.map(({ role }) => role).join(", ");
  return rows.length === 0 ? [] : [
    `Default privileges have given ${roles} access to the tables durable_* in the schema ${schema}, which hold all states and events. Unless these roles run Rookery, revoke that access`,
  ];
}
