/**
 * Logs in SQLite. The worker runs these functions, each in a transaction.
 *
 * @module
 */
import type { PipeBatch, PipeResult, RunRecord } from "../../format/logs.ts";
import { type LogHead, type LogTables, writeBatch } from "../log_rules.ts";
import type { Row, SqlValue } from "../sql/sql.ts";
import {
  deleteRuns,
  emptyLogs,
  floor,
  forgetLogs,
  forgetRuns,
  isStepLog,
} from "../sql/sql_logs.ts";

type Run = (text: string, ...values: readonly SqlValue[]) => readonly Row[];

/** Entries that one statement reads. A page may be full after one of them. */
const READ_AT_ONCE = 16;

export const sqliteLogs: string = `
  CREATE TABLE durable_log (
    id TEXT, name TEXT, first INTEGER NOT NULL, last INTEGER NOT NULL, start INTEGER NOT NULL, lease TEXT,
    generation INTEGER NOT NULL, PRIMARY KEY (id, name)) WITHOUT ROWID;
  CREATE TABLE durable_entry (id TEXT, name TEXT, n INTEGER, body TEXT NOT NULL, PRIMARY KEY (id, name, n));
  CREATE TRIGGER durable_empty_logs AFTER UPDATE OF status ON durable_actor
    WHEN NEW.status = 'deleted' AND OLD.status <> 'deleted' BEGIN ${emptyLogs} END;
  CREATE TRIGGER durable_forget_logs AFTER DELETE ON durable_actor BEGIN ${forgetLogs} END;`;

export const sqliteLogRuns: string = `
  CREATE TABLE durable_run (id TEXT, name TEXT, run TEXT NOT NULL, outcome TEXT, prior TEXT, PRIMARY KEY (id, name)) WITHOUT ROWID;
  CREATE TRIGGER durable_delete_runs AFTER UPDATE OF status ON durable_actor
    WHEN NEW.status = 'deleted' AND OLD.status <> 'deleted' BEGIN ${deleteRuns} END;
  CREATE TRIGGER durable_forget_runs AFTER DELETE ON durable_actor BEGIN ${forgetRuns} END;`;

export function logsOf(run: Run, id: string): LogTables {
  const log = "id = ? AND name = ?";
  return {
    floor: () => Number(run(`SELECT ${floor} AS n`)[0]!.n),
    head: (name) =>
      run(`SELECT * FROM durable_log WHERE ${log}`, id, name)[0] as unknown as
        | LogHead
        | undefined,
    seq: () =>
      Number(run("SELECT seq FROM durable_actor WHERE id = ?", id)[0]?.seq),
    run(name): RunRecord | undefined {
      const [row] = run(`SELECT * FROM durable_run WHERE ${log}`, id, name);
      return row && {
        id: String(row.run),
        outcome: row.outcome as RunRecord["outcome"] ?? undefined,
        prior: JSON.parse(String(row.prior)) ?? undefined,
      };
    },
    writeRun(name, { id: own, outcome = null, prior }): void {
      const row = [
        id,
        name,
        own,
        outcome,
        prior ? JSON.stringify(prior) : null,
      ];
      run("REPLACE INTO durable_run VALUES (?, ?, ?, ?, ?)", ...row);
    },
    stepLogs: () =>
      run(`SELECT name FROM durable_log WHERE id = ? AND ${isStepLog}`, id)
        .map(({ name }) => String(name)),
    write(name, { first, last, start, lease, generation }, bodies): void {
      const head = [id, name, first, last, start, lease, generation];
      run("REPLACE INTO durable_log VALUES (?, ?, ?, ?, ?, ?, ?)", ...head);
      run(`DELETE FROM durable_entry WHERE ${log} AND n < ?`, id, name, first);
      bodies.forEach((body, at) => {
        const entry = [id, name, last - bodies.length + 1 + at, body];
        run("INSERT INTO durable_entry VALUES (?, ?, ?, ?)", ...entry);
      });
    },
    remove(name): void {
      run(`DELETE FROM durable_entry WHERE ${log}`, id, name);
      run(`DELETE FROM durable_log WHERE ${log}`, id, name);
    },
    *bodies(name, from, to): Generator<string> {
      for (let n = from; n <= to; n += READ_AT_ONCE) {
        const last = Math.min(to, n + READ_AT_ONCE - 1);
        const rows = run(
          `SELECT n, body FROM durable_entry WHERE ${log} AND n BETWEEN ? AND ? ORDER BY n`,
          ...[id, name, n, last],
        );
        for (let at = 0; n + at <= last; at++) {
          if (Number(rows[at]?.n) !== n + at) return;
          yield String(rows[at]!.body);
        }
      }
    },
  };
}

export function writeBatches(
  run: Run,
  batches: readonly PipeBatch[],
): readonly PipeResult[] {
  const results = batches.map((batch) => {
    const { id, lease } = batch;
    const [actor] = run("SELECT holder FROM durable_actor WHERE id = ?", id);
    return actor?.holder === lease
      ? writeBatch(logsOf(run, id), batch)
      : "outdated";
  });
  const { lease } = batches[0]!;
  run(
    `INSERT INTO durable_change (at, lease, ids) SELECT unixepoch(), ?, ?
      WHERE EXISTS (SELECT 1 FROM durable_lease WHERE id <> ?)`,
    lease,
    JSON.stringify(batches.map(({ id }) => id)),
    lease,
  );
  return results;
}
