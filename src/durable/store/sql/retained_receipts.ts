/**
 * Erases the replies in the retained receipts of a deleted actor; `format/receipts.ts` describes those.
 *
 * A deletion erases the bodies of its actor's receipts in its own transaction. A busy actor can have a million retained ones, and
 * PostgreSQL would need half a minute for them. So if there are many, the deletion skips them and leaves a reminder,
 * and the cleaner erases them page by page. A repeated request is refused meanwhile too, since each of them names its actor.
 *
 * @module
 */
import { KEPT_PREFIX } from "../../format/receipts.ts";
import { type Run, sql } from "./sql.ts";
import { NEVER } from "./times.ts";

/** Retained receipts that a deletion erases itself, and that one statement of the cleaner erases. */
const AT_ONCE_MAX = 1_000, PAGE_MAX = 5_000;

/** The first key after those of all retained receipts. */
const KEPT_END = `${KEPT_PREFIX}~`;

/** A reminder is a receipt whose `n` is the `seq` of the deleting append. The retained receipts of the next actor have higher numbers. */
export const REMINDER_KEY = "erase copies";

/** No other receipt has this expiry, so the index finds the reminders, and no release removes one as expired. */
export const REMINDER_EXPIRY: number = NEVER - 1;

/** The conditions for the keys before and after those of the retained receipts. With `OR`, a plan could read those too. */
export const besideRetained: readonly string[] = [
  `key < '${KEPT_PREFIX}'`,
  `key >= '${KEPT_END}'`,
];

/** Selects a row if the actor has too many retained receipts for a deletion. `id` is an SQL expression. */
export function excessRetained(id: string): string {
  return `SELECT true FROM durable_receipt WHERE id = ${id} AND key > '${KEPT_PREFIX}' AND key < '${KEPT_END}'
    ORDER BY key LIMIT 1 OFFSET ${AT_ONCE_MAX}`;
}

/** A reminder is removed last, so any node finishes an erasure that was interrupted. */
export async function eraseRetained(run: Run): Promise<void> {
  const reminders =
    sql`SELECT id, n FROM durable_receipt WHERE expires = ${REMINDER_EXPIRY}`;
  for (const reminder of await run(reminders, "read")) {
    const id = String(reminder.id), seq = Number(reminder.n);
    for (let after = KEPT_PREFIX; after !== KEPT_END;) {
      const rest = sql`id = ${id} AND key > ${after} AND key < ${KEPT_END}`;
      const [last] = await run(
        sql`SELECT key FROM durable_receipt WHERE ${rest} ORDER BY key LIMIT 1 OFFSET ${PAGE_MAX}`,
        "read",
      );
      after = String(last?.key ?? KEPT_END);
      await run(
        sql`UPDATE durable_receipt SET body = NULL WHERE ${rest} AND key <= ${after} AND n <= ${seq} AND body IS NOT NULL`,
        "write",
      );
    }
    await run(
      sql`DELETE FROM durable_receipt WHERE id = ${id} AND key = ${REMINDER_KEY} AND n = ${seq}`,
      "write",
    );
  }
}
