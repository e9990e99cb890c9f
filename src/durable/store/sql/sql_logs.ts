/**
 * What the logs in SQLite and in PostgreSQL share.
 *
 * Triggers on `durable_actor` end the life of logs, so that it doesn't matter which release deletes an actor. A deletion
 * removes the entries, and keeps the heads for their numbers. Removing the actor's row removes the heads too, and raises
 * the floor, above which all new logs start. The floor is `log` in `durable_floor`.
 *
 * @module
 */
import { STEPS_PREFIX } from "../../format/logs.ts";

/** A range, so that it uses the index. `0` follows `/`. */
export const isStepLog: string = `(name >= '${STEPS_PREFIX}' AND name < '${
  STEPS_PREFIX.replace("/", "0")
}')`;

export const floor: string =
  "coalesce((SELECT max(log) FROM durable_floor), 0)";

/** The statements of the trigger for a deletion. */
export const emptyLogs: string = `
  DELETE FROM durable_entry WHERE id = OLD.id;
  DELETE FROM durable_log WHERE id = OLD.id AND ${isStepLog};
  UPDATE durable_log SET first = last + 1, start = 0, lease = NULL, generation = 0 WHERE id = OLD.id;`;

/** The statements of the trigger for a removed row. */
export const forgetLogs: string = `
  UPDATE durable_floor SET log = (SELECT max(last) FROM durable_log WHERE id = OLD.id)
    WHERE log < (SELECT max(last) FROM durable_log WHERE id = OLD.id);
  DELETE FROM durable_entry WHERE id = OLD.id;
  DELETE FROM durable_log WHERE id = OLD.id;`;

/** The same for the runs of `pipedBy`. Their rows outlast a deletion, so that followers learn of it. */
export const deleteRuns: string =
  "UPDATE durable_run SET outcome = 'deleted' WHERE id = OLD.id;";
export const forgetRuns: string = "DELETE FROM durable_run WHERE id = OLD.id;";
