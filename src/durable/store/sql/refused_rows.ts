/**
 * Finds refused events among the receipts of an SQL store, without reading the others.
 *
 * @module
 */
import {
  isRefusedExpiry,
  type RefusedHead,
  type RefusedPage,
} from "../../format/refused.ts";
import { type Query, raw, type Read, sql } from "./sql.ts";
import { NEVER } from "./times.ts";

/** Skips through the index from each expiry to the next. There are at most two for each day. */
const distinctExpiries: Query = raw(`WITH RECURSIVE found (expires) AS (
    SELECT min(expires) FROM durable_receipt WHERE expires IS NOT NULL
    UNION ALL SELECT (SELECT min(expires) FROM durable_receipt WHERE expires > found.expires)
      FROM found WHERE found.expires IS NOT NULL)
  SELECT expires FROM found WHERE expires < ${NEVER}`);

export async function findRefusedRows(
  read: Read,
  { name, after, limit }: RefusedPage,
): Promise<readonly RefusedHead[]> {
  const indexed = name?.includes("/")
    ? sql`id = ${name}`
    : await byExpiry(read);
  // `0` follows the slash.
  const named = name === undefined || name.includes("/")
    ? raw("true")
    : sql`id >= ${`${name}/`} AND id < ${`${name}0`}`;
  // Without MATERIALIZED, the plan could read all receipts in the order of their ids.
  const rows = await read(sql`WITH kept AS MATERIALIZED (
      SELECT id, key, n FROM durable_receipt WHERE ${indexed} AND key LIKE 'refused %' AND body IS NOT NULL)
    SELECT * FROM kept WHERE ${named} AND (id, key) > (${after.id}, ${after.key}) ORDER BY id, key LIMIT ${limit}`);
  return rows.map(({ id, key, n }) => (
    { id: String(id), key: String(key), atMs: Number(n) }
  ));
}

/** Skips through the index of ids from each type to the next. */
export async function findKnownTypes(read: Read): Promise<readonly string[]> {
  const known = new Set<string>();
  for (const { about } of await read(sql`SELECT about FROM durable_lease`)) {
    const { types = [], saved = [] } = JSON.parse(String(about));
    for (const [type] of types) known.add(type);
    for (const type of saved) known.add(type);
  }
  for (let after = "";;) {
    const [next] = await read(
      sql`SELECT id FROM durable_actor WHERE id > ${after} ORDER BY id LIMIT 1`,
    );
    if (!next) return [...known].sort();
    const [type] = String(next.id).split("/");
    known.add(type!);
    after = `${type}0`;
  }
}

/** It reads no clock, so it also works in an old backup. */
async function byExpiry(read: Read): Promise<Query> {
  const rows = await read(distinctExpiries);
  const times = rows.map((row) => Number(row.expires)).filter(isRefusedExpiry);
  return raw(times.length > 0 ? `expires IN (${times.join()})` : "false");
}
