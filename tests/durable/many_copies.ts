/**
 * Gives an actor many kept ids without a request for each, and counts what PostgreSQL reads of them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { sql } from "../support/postgres.ts";

/** Midnight on 1 January 2100. */
const DISTANT_MS = 4_102_444_800_000;

/** A statement for both databases. The keys are as long as real ones, and their order differs from that of the rows. */
export function addingCopies(
  id: string,
  count: number,
  expiresAtMs = DISTANT_MS,
): string {
  const body = `[0,{"type":"reply","value":"\\"secret\\""}]${" ".repeat(16)}`;
  return `INSERT INTO durable_receipt
    WITH RECURSIVE numbers (n) AS (SELECT CAST(1 AS bigint) UNION ALL SELECT n + 1 FROM numbers WHERE n < ${count})
    SELECT '${id}', 'kept ' || (1000000000 + n * 2654435761 % 8999999999) || '${
      "a".repeat(22)
    }', 1, ${expiresAtMs}, '${body}'
    FROM numbers`;
}

/** The pages of the receipts and their indexes that `work` makes PostgreSQL touch. It must close all its connections. */
export async function receiptPagesOf(
  url: string,
  work: () => Promise<void>,
): Promise<number> {
  async function pages(): Promise<number> {
    // A session reports its statistics before it leaves this list.
    const others =
      "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";
    await eventually(async () => assert.deepEqual(await sql(url, others), []));
    const [row] = await sql(
      url,
      `SELECT heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit FROM pg_statio_user_tables
        WHERE relid = 'durable_receipt'::regclass`,
    );
    return Number(row![0]);
  }
  await sql(
    url,
    "ALTER TABLE durable_receipt SET (autovacuum_enabled = false)",
  );
  const before = await pages();
  await work();
  return await pages() - before;
}
