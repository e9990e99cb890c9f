/**
 * The tickets and ledgers of limited work in SQLite and PostgreSQL.
 *
 * @module
 */
import type {
  Ledger,
  QueuePage,
  QueueState,
  WaitingKey,
  WaitingTicket,
  WorkQueues,
} from "../../../ports/queues.ts";
import { type Dialect, raw, type Row, type Run, sql } from "./sql.ts";
import { SqlLists } from "./sql_lists.ts";

/** @internal */
export class SqlQueues extends SqlLists implements WorkQueues {
  readonly #run: Run;
  readonly #dialect: Dialect;

  constructor(run: Run, dialect: Dialect) {
    super(run, dialect);
    this.#run = run;
    this.#dialect = dialect;
  }

  async readLedger(name: string): Promise<Ledger> {
    const [row] = await this.#run(
      sql`SELECT body, version AS n FROM durable_ledger WHERE name = ${name}`,
    );
    return ledgerOf(row);
  }

  async writeLedger(
    name: string,
    version: number,
    text: string,
  ): Promise<boolean> {
    const rows = await this.#run(
      version === 0
        ? sql`INSERT INTO durable_ledger VALUES (${name}, 1, ${text}) ON CONFLICT DO NOTHING RETURNING 1`
        : sql`UPDATE durable_ledger SET version = version + 1, body = ${text}
          WHERE name = ${name} AND version = ${version} RETURNING 1`,
    );
    return rows.length > 0;
  }

  /** One statement, so that it sees one moment. */
  async readQueue(queue: string, wallMs: number): Promise<QueueState> {
    const now = raw(this.#dialect.now);
    const rows = await this.#run(sql`
      WITH waiting AS (SELECT key FROM durable_ticket WHERE queue = ${queue} AND lease IS NULL ORDER BY key LIMIT 1)
      SELECT 'ledger' AS kind, body, version AS n FROM durable_ledger WHERE name = ${queue}
      UNION ALL SELECT 'time', '', ${now}
      UNION ALL SELECT 'lease', id, 0 FROM durable_lease
      UNION ALL SELECT 'waiting', '', 0 FROM waiting
      UNION ALL SELECT 'running', key, count(*) FROM durable_ticket WHERE EXISTS (SELECT 1 FROM waiting)
        AND queue = ${queue} AND lease IS NOT NULL AND lease IN (SELECT id FROM durable_lease) GROUP BY key`);
    const { ledger, time, lease = [], waiting, running = [] } = Object.groupBy(
      rows,
      ({ kind }) => String(kind),
    );
    return {
      ...ledgerOf(ledger?.[0]),
      nowMs: Number(time?.[0]?.n ?? Math.floor(wallMs)),
      leases: lease.map(({ body }) => String(body)),
      hasWaiting: waiting !== undefined,
      running: new Map(running.map(({ body, n }) => [String(body), Number(n)])),
    };
  }

  async countWaiting(queue: string): Promise<number> {
    const [row] = await this.#run(
      sql`SELECT count(*) AS n FROM durable_ticket WHERE queue = ${queue} AND lease IS NULL`,
    );
    return Number(row!.n);
  }

  async findQueues(): Promise<readonly string[]> {
    const rows = await this.#run(sql`WITH RECURSIVE seen (queue) AS (
        SELECT (SELECT queue FROM durable_ticket WHERE lease IS NULL ORDER BY queue LIMIT 1)
        UNION ALL SELECT (SELECT queue FROM durable_ticket WHERE lease IS NULL AND queue > seen.queue ORDER BY queue LIMIT 1)
          FROM seen WHERE queue IS NOT NULL
      ) SELECT queue FROM seen WHERE queue IS NOT NULL`);
    return rows.map(({ queue }) => String(queue));
  }

  async findWaitingKeys(
    { queue, nowMs, limit }: QueuePage,
    after: string,
  ): Promise<readonly WaitingKey[]> {
    const waiting =
      sql`durable_ticket WHERE queue = ${queue} AND lease IS NULL`;
    const rows = await this.#run(sql`WITH RECURSIVE seen (n, key) AS (
        SELECT 1, (SELECT key FROM ${waiting} AND key > ${after} ORDER BY key LIMIT 1)
        UNION ALL SELECT n + 1, (SELECT key FROM ${waiting} AND key > seen.key ORDER BY key LIMIT 1)
          FROM seen WHERE key IS NOT NULL AND n < ${limit}
      ) SELECT key, (SELECT number FROM ${waiting} AND key = seen.key AND due <= ${nowMs} ORDER BY number LIMIT 1) AS number
        FROM seen WHERE key IS NOT NULL ORDER BY n`);
    return rows.map(({ key, number }) => ({
      key: String(key),
      order: number === null ? null : Number(number),
    }));
  }

  async findTickets(
    { queue, nowMs, limit }: QueuePage,
    keys: readonly string[],
  ): Promise<readonly WaitingTicket[]> {
    const { pairs, forEach } = this.#dialect;
    const hits = forEach(
      "durable_ticket",
      "WHERE queue = ? AND key = given.value ->> 0 AND lease IS NULL AND due <= ? ORDER BY number LIMIT ?",
    );
    const rows = await this.#run({
      text:
        `SELECT hit.id, hit.work, hit.key, (SELECT holder FROM durable_actor WHERE id = hit.id) AS holder
        FROM ${pairs} ${hits} ORDER BY hit.number`,
      values: [JSON.stringify(keys.map((key) => [key])), queue, nowMs, limit],
    });
    return rows as unknown as readonly WaitingTicket[];
  }

  async postponeTicket(
    id: string,
    work: string,
    untilMs: number,
  ): Promise<void> {
    await this.#run(
      sql`UPDATE durable_ticket SET due = ${untilMs} WHERE id = ${id} AND work = ${work}`,
    );
  }
}

function ledgerOf(row: Row | undefined): Ledger {
  return { version: Number(row?.n ?? 0), text: row ? String(row.body) : null };
}
