/**
 * The prepared statement for a node's append of one actor that writes to no other table. It follows the rules of
 * `durable_append`, whose call costs the server several times as much for one row.
 *
 * @module
 */
import { CREATIONS, UNSEEN_CREATION } from "../../format/creations.ts";
import { digest } from "../../format/receipts.ts";
import type { AppendRow } from "../append_rows.ts";
import { HELD, trimmedAtOnce } from "../sql/sql.ts";
import { writesOthers } from "./postgres_batch.ts";
import { codeOf } from "./postgres_errors.ts";
import type { Execute, Statement } from "./postgres_pool.ts";

/** A session lacks the statement, or has it already, or a pooler refuses it. Nothing was written. */
const poolerCodes: readonly string[] = ["26000", "42P05", "0A000", "08P01"];

const DIVISION_BY_ZERO = "22012";

export class SingleAppends {
  readonly #execute: Execute;
  readonly #schema: string;
  readonly #history: number;
  readonly #plain: Required<Omit<Statement, "values">>;
  readonly #withUnseen: Required<Omit<Statement, "values">>;
  #isBehindPooler = false;

  constructor(execute: Execute, schema: string, history: number) {
    this.#execute = execute;
    this.#schema = schema;
    this.#history = history;
    // Behind a pooler, a session may have the statements of other stores. The same name must mean the same text.
    const named = (text: string) => ({ name: `rookery_${digest(text)}`, text });
    this.#plain = named(textOf(schema, history, false));
    this.#withUnseen = named(textOf(schema, history, true));
  }

  /** Resolves to whether the append was accepted, or to undefined if it needs the procedure. */
  async append(row: AppendRow): Promise<boolean | undefined> {
    const { id, count, lease, claims, unseen } = row;
    if (
      this.#isBehindPooler || lease === undefined || writesOthers(row) ||
      row.logs
    ) {
      return;
    }
    const values: unknown[] = [
      id,
      row.seq,
      row.state,
      row.status,
      row.value,
      row.writer,
      row.changed,
      count,
      row.steps,
      lease,
      row.stamp,
      claims ? HELD : row.due,
      claims ? lease : null,
      row.sinceUs ?? null,
      row.floor ?? null,
    ];
    if (unseen) values.push(unseen);
    const { name, text } = unseen ? this.#withUnseen : this.#plain;
    let total: number;
    try {
      const [written] = await this.#execute({ name, text, values });
      if (written?.steps === null) return false;
      total = Number(written?.steps);
    } catch (error) {
      if (codeOf(error) === DIVISION_BY_ZERO) return false;
      if (!poolerCodes.includes(codeOf(error))) throw error;
      this.#isBehindPooler = true;
      return;
    }
    const history = this.#history;
    if (
      history > 0 && total > history && total % trimmedAtOnce(history) < count
    ) {
      await this.#execute({
        text:
          `DELETE FROM ${this.#schema}.durable_history WHERE id = $1 AND last <= $2`,
        values: [id, total - history],
      });
    }
    return true;
  }
}

/**
 * A prepared plan stays while its table grows, and one for a tiny table would read all rows. So this is an upsert, which
 * always uses the index, and it asks for receipts in the order of theirs. If the row to be changed is missing, as after a
 * restore, the division undoes the insert. So it does below the floor, which is read once the insert has shown that the row
 * is gone. The history is written last, so its trigger sees `rookery.schema`.
 */
function textOf(schema: string, history: number, hasUnseen: boolean): string {
  const isUnseen =
    `AND NOT EXISTS (SELECT FROM unnest($16::text[]) AS unseen WHERE CASE WHEN unseen = '${UNSEEN_CREATION}'
    THEN (SELECT recipient = '${CREATIONS}' || $1 FROM ${schema}.durable_inbox WHERE recipient >= '${CREATIONS}' || $1 ORDER BY recipient LIMIT 1)
    ELSE (SELECT id = $1 AND key = unseen FROM ${schema}.durable_receipt WHERE (id, key) >= ($1, unseen) ORDER BY id, key LIMIT 1) END)`;
  return `WITH written AS (
    INSERT INTO ${schema}.durable_actor AS was (id, seq, state, status, value, writer, changed, steps, stamp, due, holder, since)
      SELECT $1::text, CASE WHEN $2::bigint = 0 THEN coalesce($15::bigint, 0) + 1 ELSE 0 END,
        coalesce($3::text, CASE WHEN $2 > 0 THEN '' END), $4::text, $5::text, $6::text,
        coalesce($7::bigint, extract(epoch FROM now()) * 1000), $8::bigint, $11::text, $12::bigint, $13::text,
        coalesce($14::bigint, extract(epoch FROM now()) * 1000000)
      WHERE ($13 IS NULL OR EXISTS (SELECT FROM ${schema}.durable_lease WHERE id = $13 FOR KEY SHARE))
        ${hasUnseen ? isUnseen : ""}
    ON CONFLICT (id) DO UPDATE SET seq = was.seq + 1, state = coalesce($3, was.state), status = $4, value = $5, writer = $6,
        changed = coalesce($7, was.changed), steps = was.steps + $8, stamp = $11, lost = NULL, due = $12, holder = $13,
        since = coalesce($14, was.since)
      WHERE was.seq = $2 AND (was.holder <> $10::text) IS NOT TRUE
    RETURNING id, steps, 1 / CASE WHEN $15 IS NULL THEN seq ELSE ($15 >= ${schema}.durable_floor_now())::int END AS existed),
  noted AS (INSERT INTO ${schema}.durable_history SELECT id, steps, $9::text FROM written WHERE $8 > 0 AND ${
    history > 0
  }),
  listed AS (INSERT INTO ${schema}.durable_change (lease, ids) SELECT $10, ARRAY[id] FROM written)
  SELECT steps, set_config('rookery.schema', '3', true) FROM (SELECT) AS always LEFT JOIN written ON existed IS NOT NULL`;
}
