/**
 * Lets commands change actors in the tables of an earlier release. A migration would lock out its running nodes.
 *
 * @module
 */
import type { Append } from "../../../ports/store.ts";
import { dueOf } from "../append_rows.ts";
import type { Run } from "../sql/sql.ts";

/** Changes actors that exist, as long as the tables have this version. Adds no steps to their histories. */
export async function appendToEarlier(
  run: Run,
  version: number,
  batch: readonly Append[],
): Promise<readonly boolean[]> {
  const isUnchanged =
    `id = ? AND seq = ? AND (SELECT max(version) FROM durable_schema) = ${version}`;
  const accepted: boolean[] = [];
  for (const { id, seq, state, status, value, dueAtMs, writer } of batch) {
    // The history goes first, so that a deletion that fails halfway can be repeated.
    if (status === "deleted") {
      await run({
        text:
          `DELETE FROM durable_history WHERE id = (SELECT id FROM durable_actor WHERE ${isUnchanged})`,
        values: [id, seq],
      }, "write");
    }
    const rows = await run({
      text:
        `UPDATE durable_actor SET seq = seq + 1, state = ?, status = ?, value = ?, due = ?, writer = ?
        WHERE ${isUnchanged} RETURNING id`,
      values: [state, status, value, dueOf(dueAtMs), writer, id, seq],
    }, "write");
    accepted.push(rows.length > 0);
  }
  return accepted;
}
