/**
 * Lets only the server that takes a node's writes answer its reads. For a while, the name of the database may lead to a
 * standby that lags, or a connection to a former primary. Their rows would pass for a rewind, and events that have left an
 * inbox would be processed again.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";
import { codeOf, DIVISION_BY_ZERO } from "./postgres_errors.ts";
import { serverStart } from "./postgres_guard.ts";
import type { Marks } from "./postgres_marks.ts";
import type { Execute } from "./postgres_pool.ts";
import type { GuardedWrites } from "./postgres_writes.ts";

export interface CheckedRead {
  /** Returns the statement with this condition, which is true or fails. */
  text(condition: string): string;
  readonly values: readonly unknown[];
}

/** @throws {Error} If the server is a standby, or reads and writes keep going to different servers. */
export async function readFromPrimary(
  { text, values }: CheckedRead,
  execute: Execute,
  marks: Marks,
  writes: GuardedWrites,
): Promise<readonly Row[]> {
  const known = `split_part($${values.length + 1}, ' ', 1)::numeric`;
  const checked = text(`1 / (${serverStart} = ${known})::int = 1`);
  for (let isFirst = true;; isFirst = false) {
    try {
      const statement = { text: checked, values: [...values, marks.lifeName] };
      return await execute(statement, "read");
    } catch (error) {
      if (codeOf(error) !== DIVISION_BY_ZERO) throw error;
    }
    if (!isFirst) {
      throw new Error(
        "Cannot use PostgreSQL: reads and writes go to different servers. Use a name that always leads to the primary",
      );
    }
    // An empty write begins the next life on a new primary, and a standby refuses it.
    await writes.run("SELECT", [], { kind: "write", execute });
  }
}
