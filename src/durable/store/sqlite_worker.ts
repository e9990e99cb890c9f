/**
 * The worker of {@link SqliteStore}: it alone uses the database, so that a disk sync never blocks the event loop.
 *
 * @module
 */
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { parentPort, workerData } from "node:worker_threads";
import {
  type Columns,
  type Query,
  type Row,
  type SqlValue,
  trimmedAtOnce,
} from "./sql.ts";
import { WorkerInbox } from "./worker_inbox.ts";

/** What the store calls, by name. */
export type SqliteCalls = Pick<
  SqliteDatabase,
  "open" | "query" | "append" | "close"
>;

export interface SqliteRequest {
  readonly method: keyof SqliteCalls;
  readonly args: readonly unknown[];
}

/** The worker posts one for each request, as JSON and in order. */
export type SqliteResponse =
  | { readonly result?: unknown }
  | { readonly error: { readonly name: string; readonly message: string } };

/** Each entry changes the schema from the version before. Never edit one that was released. */
const migrations = [
  // The state is last, so that lists don't read it.
  `CREATE TABLE durable_actor (
    id TEXT PRIMARY KEY,
    type TEXT NOT NULL AS (substr(id, 1, instr(id, '/') - 1)),
    seq INTEGER NOT NULL,
    status TEXT NOT NULL,
    value TEXT NOT NULL,
    due INTEGER,
    writer TEXT NOT NULL,
    changed INTEGER NOT NULL,
    steps INTEGER NOT NULL,
    state TEXT NOT NULL);
  CREATE INDEX durable_actor_due ON durable_actor (due, id) WHERE due IS NOT NULL;
  CREATE INDEX durable_actor_value ON durable_actor (type, status, value, id) WHERE status <> 'deleted';
  CREATE INDEX durable_actor_done ON durable_actor (type, changed) WHERE status = 'done';
  CREATE TABLE durable_history (
    id TEXT, last INTEGER, steps TEXT NOT NULL, PRIMARY KEY (id, last)) WITHOUT ROWID;`,
];

/**
 * How long SQLite itself waits while another process writes, in ms. After that it would pause for up to 100 ms between two
 * attempts, while busy processes write again and again.
 */
const BUSY_MS = 3;

/** Longest wait for a request, in ms. */
const IDLE_MS = 1_000;

class SqliteDatabase {
  lockTimeoutMs = 0;
  #database: DatabaseSync | undefined;
  #history = 0;
  readonly #statements = new Map<string, StatementSync>();

  open(file: string, history: number, lockTimeoutMs: number): void {
    const database = this.#database = new DatabaseSync(file);
    this.#history = history;
    this.lockTimeoutMs = lockTimeoutMs;
    database.exec(`PRAGMA busy_timeout = ${Math.floor(lockTimeoutMs)}`);
    database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
    this.#transaction(() => this.#migrate(database));
    database.exec(`PRAGMA busy_timeout = ${BUSY_MS}`);
  }

  #migrate(database: DatabaseSync): void {
    database.exec(
      "CREATE TABLE IF NOT EXISTS durable_schema (version INTEGER NOT NULL)",
    );
    const [row] = this.query({
      text: "SELECT max(version) AS version FROM durable_schema",
      values: [],
    });
    const version = Number(row?.version ?? 0);
    if (version > migrations.length) {
      throw new Error(
        `a newer version of Rookery wrote it (schema ${version}, this version knows ${migrations.length})`,
      );
    }
    for (const [index, text] of migrations.entries()) {
      if (index < version) continue;
      database.exec(text);
      this.#run("INSERT INTO durable_schema VALUES (?)", index + 1);
    }
  }

  query({ text, values }: Query): readonly Row[] {
    return this.#run(text, ...values);
  }

  append(batch: Columns): readonly boolean[] {
    return this.#transaction(() =>
      batch.id.map((id, index) => this.#append(id, batch, index))
    );
  }

  /** Compares the numbers first, because `RETURNING` takes longer than another query. */
  #append(id: string, batch: Columns, index: number): boolean {
    const [known] = this.#run(
      "SELECT rowid, seq, status, value, changed, steps FROM durable_actor WHERE id = ?",
      id,
    );
    const seq = batch.seq[index]!;
    if (seq !== (known?.seq ?? 0)) return false;

    const status = batch.status[index]!;
    const value = batch.value[index]!;
    const stepCount = batch.stepCount[index]!;
    const lastBefore = Number(known?.steps ?? 0);
    const last = lastBefore + stepCount;
    const others = [
      seq + 1,
      batch.state[index]!,
      batch.due[index]!,
      batch.writer[index]!,
      batch.changed[index] ?? Number(known?.changed ?? Date.now()),
      last,
    ];
    if (!known) {
      this.#run(
        `INSERT INTO durable_actor (seq, state, due, writer, changed, steps, status, value, id)
          VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`,
        ...others,
        status,
        value,
        id,
      );
    } else {
      const update =
        "UPDATE durable_actor SET seq = ?, state = ?, due = ?, writer = ?, changed = ?, steps = ?";
      const row = Number(known.rowid);
      // SQLite rewrites the index of each column that it sets, even to the same value.
      if (known.status === status && known.value === value) {
        this.#run(`${update} WHERE rowid = ?`, ...others, row);
      } else {
        this.#run(
          `${update}, status = ?, value = ? WHERE rowid = ?`,
          ...others,
          status,
          value,
          row,
        );
      }
    }
    if (stepCount > 0 && this.#history > 0) {
      this.#run(
        "INSERT INTO durable_history VALUES (?, ?, ?)",
        id,
        last,
        batch.steps[index]!,
      );
      this.#trim(id, lastBefore, last);
    }
    if (status === "deleted") {
      this.#run("DELETE FROM durable_history WHERE id = ?", id);
    }
    return true;
  }

  /** Removes old steps, several at a time. */
  #trim(id: string, lastBefore: number, last: number): void {
    const atOnce = trimmedAtOnce(this.#history);
    if (Math.floor(lastBefore / atOnce) === Math.floor(last / atOnce)) return;
    this.#run(
      "DELETE FROM durable_history WHERE id = ? AND last <= ?",
      id,
      last - this.#history,
    );
  }

  close(): void {
    this.#database?.close();
    this.#database = undefined;
  }

  #run(text: string, ...values: readonly SqlValue[]): readonly Row[] {
    const statement = this.#statements.get(text) ??
      this.#database!.prepare(text);
    this.#statements.set(text, statement);
    return statement.all(...values);
  }

  #transaction<T>(work: () => T): T {
    this.#run("BEGIN IMMEDIATE");
    try {
      const result = work();
      this.#run("COMMIT");
      return result;
    } catch (error) {
      try {
        this.#run("ROLLBACK");
      } catch {
        // SQLite has already done it, for example because the disk is full.
      }
      throw error;
    }
  }
}

const sqlite = new SqliteDatabase();

if (parentPort) serve(new WorkerInbox(workerData));

function serve(inbox: WorkerInbox<readonly SqliteRequest[]>): void {
  for (let all = inbox.take(IDLE_MS); all; all = inbox.take(IDLE_MS)) {
    for (const request of all) {
      // Deno passes text much faster than objects.
      parentPort!.postMessage(JSON.stringify(call(request)));
      if (request.method === "close") return;
    }
  }
  // Deno can end a worker only in its event loop, for example when `--watch` restarts the program.
  setImmediate(serve, inbox);
}

function call({ method, args }: SqliteRequest): SqliteResponse {
  const run = sqlite[method] as (...args: readonly unknown[]) => unknown;
  const untilMs = performance.now() + sqlite.lockTimeoutMs;
  while (true) {
    try {
      return { result: run.apply(sqlite, [...args]) };
    } catch (error) {
      const { name, message } = error as Error;
      const isWaiting = method !== "open" && performance.now() < untilMs &&
        message.includes("database is locked");
      if (!isWaiting) return { error: { name, message } };
    }
  }
}
