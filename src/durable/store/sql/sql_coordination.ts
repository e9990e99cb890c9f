/**
 * The statements for leases, inboxes and receipts that are the same in SQLite and PostgreSQL.
 *
 * @module
 */
import type {
  DuePage,
  FreeActor,
  Head,
  InboxEntry,
  Letter,
  Receipt,
  StoredLease,
} from "../../../ports/coordination.ts";
import {
  type Dialect,
  headOf,
  type Row,
  type Run,
  type SqlValue,
} from "./sql.ts";
import { SqlQueues } from "./sql_queues.ts";

/** Receipts that one statement removes. */
const REMOVED_MAX = 10_000;

/** The statements that differ. */
export interface CoordinationDialect extends Dialect {
  /** Selects `recipient`, `number` and `body` of the first events of some actors. Takes their ids as JSON, and a limit. */
  readonly inboxes: string;
  /** Removes changes that are older than a minute. */
  readonly forgetChanges: string;
}

type Statement = (
  text: string,
  ...values: readonly SqlValue[]
) => Promise<readonly Row[]>;

/**
 * The methods of `Coordination` that need no transaction.
 *
 * @internal
 */
export class SqlCoordination extends SqlQueues {
  protected readonly takenLeases: Set<string> = new Set();
  readonly #run: Statement;
  readonly #runFirst: Statement;
  readonly #dialect: CoordinationDialect;

  /** @param runFirst Runs the statements for leases, which must not wait behind others. */
  constructor(run: Run, dialect: CoordinationDialect, runFirst: Run = run) {
    super(run, dialect);
    this.#run = (text, ...values) => run({ text, values });
    this.#runFirst = (text, ...values) => runFirst({ text, values });
    this.#dialect = dialect;
  }

  async takeLease(id: string, about: string): Promise<void> {
    this.takenLeases.add(id);
    await this.#runFirst(
      "INSERT INTO durable_lease VALUES (?, 0, ?) ON CONFLICT DO NOTHING",
      id,
      about,
    );
  }

  async renewLease(id: string, about: string): Promise<readonly StoredLease[]> {
    await this.#runFirst(
      "UPDATE durable_lease SET renewals = renewals + 1, about = ? WHERE id = ?",
      about,
      id,
    );
    const rows = await this.#runFirst(
      "SELECT id, renewals, about FROM durable_lease",
    );
    return rows.map((row) => ({
      id: String(row.id),
      renewals: Number(row.renewals),
      about: String(row.about),
    }));
  }

  async findFree(
    { types, untilMs, limit, after }: DuePage,
  ): Promise<readonly FreeActor[]> {
    const rows = await this.#run(
      `SELECT id, due FROM durable_actor
        WHERE due <= ? AND (due, id) > (?, ?) AND type ${this.#dialect.among} ORDER BY due, id LIMIT ?`,
      Math.floor(untilMs),
      after?.dueAtMs ?? -1,
      after?.id ?? "",
      JSON.stringify(types),
      limit,
    );
    return rows.map(({ id, due }) => ({
      id: String(id),
      dueAtMs: Number(due),
    }));
  }

  async readHeads(
    ids: readonly string[],
  ): Promise<readonly (Head | undefined)[]> {
    const rows = await this.#run(
      `SELECT id, seq, stamp, holder, lost FROM durable_actor WHERE id ${this.#dialect.among}`,
      JSON.stringify(ids),
    );
    const byId = new Map(rows.map((row) => [row.id, headOf(row)]));
    return ids.map((id) => byId.get(id));
  }

  async readReceipts(
    keys: readonly (readonly [id: string, key: string])[],
  ): Promise<readonly (Receipt | undefined)[]> {
    const { among } = this.#dialect;
    const rows = await this.#run(
      `SELECT id, key, n, expires, body FROM durable_receipt WHERE id ${among} AND key ${among}`,
      JSON.stringify([...new Set(keys.map(([id]) => id))]),
      JSON.stringify([...new Set(keys.map(([, key]) => key))]),
    );
    const found = new Map(rows.map((row) => [`${row.id}\0${row.key}`, row]));
    return keys.map(([id, key]) => {
      const row = found.get(`${id}\0${key}`);
      return row && {
        key,
        n: Number(row.n),
        expiresAtMs: row.expires === null ? null : Number(row.expires),
        body: row.body as string | null,
      };
    });
  }

  async readInboxes(
    ids: readonly string[],
    limit: number,
  ): Promise<readonly (readonly InboxEntry[])[]> {
    const rows = await this.#run(
      this.#dialect.inboxes,
      JSON.stringify([...new Set(ids)]),
      limit,
    );
    const byId = Map.groupBy(rows, ({ recipient }) => recipient);
    return ids.map((id) =>
      (byId.get(id) ?? [])
        .map((row) => ({ number: Number(row.number), body: String(row.body) }))
        .sort((a, b) => a.number - b.number)
    );
  }

  async postponeInboxes(
    ids: readonly string[],
    untilMs: number,
  ): Promise<void> {
    await this.#run(
      `UPDATE durable_inbox SET due = ? WHERE recipient ${this.#dialect.among} AND due < ?`,
      Math.ceil(untilMs),
      JSON.stringify(ids),
      Math.ceil(untilMs),
    );
  }

  async addLetter({ to, body }: Letter): Promise<void> {
    await this.#run(
      "INSERT INTO durable_inbox (recipient, body) VALUES (?, ?)",
      to,
      body,
    );
  }

  async relayLetters(letters: readonly Letter[]): Promise<void> {
    await this.#run(
      `INSERT INTO durable_relay SELECT value ->> 0, value ->> 1 FROM ${this.#dialect.pairs}`,
      JSON.stringify(letters.map(({ to, body }) => [to, body])),
    );
  }

  async removeExpired(wallMs: number): Promise<void> {
    await this.#run(this.#dialect.forgetChanges);
    await this.#run(
      "DELETE FROM durable_relay WHERE lease NOT IN (SELECT id FROM durable_lease)",
    );
    let removed: readonly Row[];
    do {
      removed = await this.#run(
        `DELETE FROM durable_receipt WHERE expires < ? AND (id, key) IN (
          SELECT id, key FROM durable_receipt WHERE expires < ? LIMIT ${REMOVED_MAX}) RETURNING 1`,
        Math.floor(wallMs),
        Math.floor(wallMs),
      );
    } while (removed.length === REMOVED_MAX);
  }
}
