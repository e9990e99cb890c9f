/**
 * Trims and erases the receipts of an actor without reading the copies of its ids, of which there can be millions.
 *
 * The procedures of appends do both, but read all of the actor's receipts. These statements replace those parts, because
 * another procedure or index would need a migration.
 *
 * @module
 */
import { KEPT_PREFIX } from "../../format/receipts.ts";
import type { AppendRow } from "../append_rows.ts";
import {
  besideCopies,
  excessCopy,
  REMINDER_KEY,
  reminderOf,
} from "../sql/kept_copies.ts";
import { type Query, raw, type Read } from "../sql/sql.ts";

const counted =
  `FROM durable_receipt WHERE id = given.value ->> 0 AND key < '${KEPT_PREFIX}' AND expires IS NULL`;

/**
 * Removes all but the latest ids of some actors, as `Commit.receiptsKept` describes. It waits neither for a lock nor for the
 * disk, since the next trimming removes what this one has left.
 */
export function trimming(
  actors: readonly (readonly [id: string, receiptsKept: number])[],
): Query {
  return raw(
    `DELETE FROM durable_receipt WHERE ctid = ANY (ARRAY(
      SELECT old.ctid FROM json_array_elements(?::json) AS given, set_config('synchronous_commit', 'off', true),
        LATERAL (SELECT ctid ${counted}
          AND n < (SELECT n ${counted} ORDER BY n DESC LIMIT 1 OFFSET (given.value ->> 1)::int - 1)
          FOR UPDATE SKIP LOCKED) AS old))`,
    JSON.stringify(actors),
  );
}

/** Whether the procedure would erase the receipts of an actor that may have some. */
export function erasesReceipts(row: AppendRow): boolean {
  return row.status === "deleted" && !row.keepsReceipts && row.seq > 0;
}

/**
 * Changes the deletions of actors with many copies, so that the procedure erases nothing and stores a reminder. Returns the
 * statement that must then follow the procedure's call in its transaction; undefined if no row was changed.
 */
export async function spareCopies(
  rows: AppendRow[],
  read: Read,
): Promise<string | undefined> {
  const found = await read(raw(
    `SELECT given FROM json_array_elements_text(?::json) AS given
      WHERE (${excessCopy("given")})`,
    JSON.stringify(rows.filter(erasesReceipts).map(({ id }) => id)),
  ));
  for (const { given } of found) {
    const at = rows.findIndex(({ id }) => id === given), row = rows[at]!;
    const receipts = [...row.receipts ?? [], reminderOf(row.seq)];
    rows[at] = { ...row, receipts, keepsReceipts: true };
  }
  return found.length > 0 ? erasureBesideCopies : undefined;
}

const isSpared = "id = ANY (ARRAY(TABLE spared))";

/**
 * Erases all that the procedure would have, except the copies. As the last statement, it must also return the procedure's
 * result: the ids of the accepted appends, which the procedure has noted in `durable_change`.
 */
const erasureBesideCopies = `WITH
  accepted AS (SELECT unnest(ids) AS id FROM durable_change WHERE xact = pg_current_xact_id()),
  spared AS (SELECT id FROM accepted WHERE (SELECT n + 1 FROM durable_receipt WHERE id = accepted.id AND key = '${REMINDER_KEY}') =
    (SELECT seq FROM durable_actor WHERE id = accepted.id)),
  tickets AS (DELETE FROM durable_ticket WHERE ${isSpared}),
  terms AS (DELETE FROM durable_term WHERE ${isSpared}),
  history AS (DELETE FROM durable_history WHERE ${isSpared}),
  ${
  besideCopies.map((keys, at) =>
    `receipts_${at} AS (UPDATE durable_receipt SET body = NULL WHERE ${isSpared} AND ${keys} AND body IS NOT NULL)`
  )
}
  SELECT to_json(ARRAY(TABLE accepted))`;
