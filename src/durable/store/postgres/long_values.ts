/**
 * State values that don't fit into an index of PostgreSQL, such as those of 200 parallel regions. The column `value` has their
 * beginning and a digest, and `long_value` the whole text.
 *
 * @module
 */
import { typeNameOf } from "../../format/message.ts";
import { digest } from "../../format/receipts.ts";
import type { StateFilter } from "../state_filter.ts";
import type { AppendRow } from "../append_rows.ts";
import { type Read, sql } from "../sql/sql.ts";

/** An entry of an index has at most 2,704 bytes. The rest is for the status, a field and its term. */
const BYTES_MAX = 2_300;

/** Characters that stay readable. */
const KEPT = 200;

export const MARK = "...#";

/** Returns the row as it is, unless its value is too long. */
export function withShortValue<Row extends Pick<AppendRow, "id" | "value">>(
  row: Row,
): Row & Pick<AppendRow, "longValue"> {
  const { id, value } = row;
  const isLong = value.length > KEPT &&
    new TextEncoder().encode(typeNameOf(id) + value + id).length > BYTES_MAX;
  return isLong ? { ...row, value: shortened(value), longValue: value } : row;
}

function shortened(value: string): string {
  const start = value.slice(0, KEPT).replace(/[\ud800-\udbff]$/, " ");
  return start + MARK + digest(value);
}

/** Finds values in both forms, since the form depends on the length of the id. */
export function withShortened<Query extends StateFilter>(query: Query): Query {
  const both = (values?: readonly string[]): readonly string[] | undefined =>
    values?.concat(values.filter(({ length }) => length > KEPT).map(shortened));
  return { ...query, values: both(query.values), except: both(query.except) };
}

/** Returns a function that gives the whole text for each of these stored values of a type. */
export async function lengthening(
  read: Read,
  stored: readonly (readonly [type: string, value: string])[],
): Promise<(value: string) => string> {
  const short = stored.filter(([, value]) => value.startsWith(MARK, KEPT));
  const rows = short.length === 0 ? [] : await read(
    sql`SELECT pair ->> 1 AS value, hit.long_value FROM json_array_elements(${
      JSON.stringify(short)
    }) AS pair, LATERAL (
      SELECT long_value FROM durable_actor WHERE type = pair ->> 0 AND status IN ('active', 'done', 'parked')
        AND value = pair ->> 1 AND long_value IS NOT NULL ORDER BY status, value, id LIMIT 1) AS hit`,
  );
  const long = new Map(rows.map((row) => [row.value, String(row.long_value)]));
  return (value) => long.get(value) ?? value;
}
