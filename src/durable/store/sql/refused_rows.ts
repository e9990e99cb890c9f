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

/** It reads no clock, so it also works in an old backup. */
async function byExpiry(read: Read): Promise<Query> {
  const rows = await read(distinctExpiries);
  const times = rows.map((row) => Number(row.expires)).filter(isRefusedExpiry);
  return raw(times.length > 0 ? `expires IN (${times.join()})` : "false");
}
