/**
 * Ends a page of a log before a missing row. The procedures return bodies without their numbers.
 *
 * @module
 */
import { entriesDue, type LogPage, type LogQuery } from "../../format/logs.ts";

interface Database {
  readonly schema: string;
  pages(queries: readonly LogQuery[]): Promise<readonly LogPage[]>;
  rows(
    statement: { text: string; values: unknown[] },
  ): Promise<readonly Record<string, unknown>[]>;
}

export async function readGaplessPages(
  database: Database,
  queries: readonly LogQuery[],
): Promise<readonly LogPage[]> {
  const pages = await database.pages(queries);
  return await Promise.all(
    pages.map((page, at) => gapless(database, queries[at]!, page)),
  );
}

/** A page is short because its entries are large, or because rows are missing. The index tells which. */
async function gapless(
  database: Database,
  query: LogQuery,
  page: LogPage,
): Promise<LogPage> {
  const { from, bodies: { length } } = page;
  if (length === 0 || length === entriesDue(query, page)) return page;
  const [row] = await database.rows({
    text: `SELECT count(*) AS count FROM (
      SELECT n, row_number() OVER (ORDER BY n) AS place FROM ${database.schema}.durable_entry
        WHERE id = $1 AND name = $2 AND n >= $3 AND n < $4) AS entries WHERE n = $3 + place - 1`,
    values: [query.id, query.name, from, from + length],
  });
  const count = Number(row!.count);
  if (count === length) return page;
  // A write may have removed the rows since, so only another read is proof. Each has a lower limit than the one before.
  const [shorter] = await readGaplessPages(database, [{
    ...query,
    limit: Math.max(count, 1),
  }]);
  return shorter!;
}
