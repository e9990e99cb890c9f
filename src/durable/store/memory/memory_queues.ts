/**
 * The tickets and ledgers of the store in memory.
 *
 * @module
 */
import type { Commit } from "../../../ports/coordination.ts";
import type {
  Ledger,
  QueuePage,
  QueueState,
  Ticket,
  WaitingKey,
  WaitingTicket,
  WorkQueues,
} from "../../../ports/queues.ts";
import type { Append } from "../../../ports/store.ts";
import { MemoryCoordination } from "./memory_coordination.ts";

interface Row extends Ticket {
  readonly id: string;
  dueAtMs: number;
}

const unwritten: Ledger = { version: 0, text: null };

/** @internal */
export class MemoryQueues extends MemoryCoordination implements WorkQueues {
  readonly #ledgers = new Map<string, Ledger>();
  /** By the id of the actor, and by effect id. */
  readonly #tickets = new Map<string, Map<string, Row>>();
  readonly #running = new Set<Row>();
  /** By queue and key, in order. */
  readonly #waiting = new Map<string, Map<string, Row[]>>();

  readLedger(name: string): Promise<Ledger> {
    return Promise.resolve(this.#ledgers.get(name) ?? unwritten);
  }

  writeLedger(name: string, version: number, text: string): Promise<boolean> {
    const isCurrent = (this.#ledgers.get(name)?.version ?? 0) === version;
    if (isCurrent) this.#ledgers.set(name, { version: version + 1, text });
    return Promise.resolve(isCurrent);
  }

  readQueue(queue: string, wallMs: number): Promise<QueueState> {
    const leases = this.leaseIds();
    const running = new Map<string, number>(),
      runningByLease = new Map(running);
    for (const row of this.#running) {
      if (row.queue === queue && leases.includes(row.lease!)) {
        running.set(row.key, (running.get(row.key) ?? 0) + 1);
        runningByLease.set(
          row.lease!,
          (runningByLease.get(row.lease!) ?? 0) + 1,
        );
      }
    }
    return Promise.resolve({
      ...this.#ledgers.get(queue) ?? unwritten,
      nowMs: Math.floor(wallMs),
      leases,
      hasWaiting: this.#waiting.has(queue),
      running,
      runningByLease,
    });
  }

  countWaiting(queue: string): Promise<number> {
    const keys = [...this.#waiting.get(queue)?.values() ?? []];
    return Promise.resolve(keys.reduce((sum, { length }) => sum + length, 0));
  }

  findQueues(): Promise<readonly string[]> {
    return Promise.resolve([...this.#waiting.keys()]);
  }

  findWaitingKeys(
    page: QueuePage,
    after: string,
  ): Promise<readonly WaitingKey[]> {
    const keys = [...this.#waiting.get(page.queue)?.keys() ?? []].filter((
      key,
    ) => key > after).sort().slice(0, page.limit);
    return Promise.resolve(
      keys.map((key) => ({
        key,
        order: this.#first({ ...page, limit: 1 }, key)[0]?.order ?? null,
      })),
    );
  }

  findTickets(
    page: QueuePage,
    keys: readonly string[],
  ): Promise<readonly WaitingTicket[]> {
    const leases = this.leaseIds();
    const interrupted = Map.groupBy(
      this.#running.values().filter((row) =>
        row.queue === page.queue && !leases.includes(row.lease!) &&
        this.#isStartable(row, page)
      ),
      ({ key }) => key,
    );
    const byOrder = (a: Row, b: Row): number => a.order - b.order;
    return Promise.resolve(
      keys.flatMap((key) =>
        [...interrupted.get(key) ?? [], ...this.#first(page, key)]
          .sort(byOrder).slice(0, page.limit)
      ).sort(byOrder)
        .map(({ id, work, key }) => ({
          id,
          work,
          key,
          holder: this.headOf(id)!.holder,
        })),
    );
  }

  postponeTicket(id: string, work: string, untilMs: number): Promise<void> {
    const row = this.#tickets.get(id)?.get(work);
    if (row) row.dueAtMs = untilMs;
    return Promise.resolve();
  }

  protected override commitAppend(
    append: Append,
    commit: Commit | undefined,
  ): boolean {
    if (commit?.unqueued?.some((queue) => this.#waiting.has(queue))) {
      return false;
    }
    if (!super.commitAppend(append, commit)) return false;
    const { id, status } = append;
    const ended = status === "deleted"
      ? this.#tickets.get(id)?.keys()
      : commit?.ticketsEnded;
    for (const work of ended ?? []) this.#remove(id, work);
    for (const ticket of commit?.tickets ?? []) {
      this.#remove(id, ticket.work);
      this.#add({ ...ticket, id, dueAtMs: 0 });
    }
    return true;
  }

  #first(page: QueuePage, key: string): readonly Row[] {
    return (this.#waiting.get(page.queue)?.get(key) ?? []).values()
      .filter((row) => this.#isStartable(row, page)).take(page.limit).toArray();
  }

  #isStartable(
    { id, dueAtMs }: Row,
    { nowMs, lease, except }: QueuePage,
  ): boolean {
    return dueAtMs <= nowMs && !except?.includes(id) &&
      (!lease || (this.headOf(id)!.holder ?? lease) === lease);
  }

  #add(row: Row): void {
    const { id, work, queue, key } = row;
    this.#tickets.set(id, (this.#tickets.get(id) ?? new Map()).set(work, row));
    if (row.lease !== null) return void this.#running.add(row);
    const keys = this.#waiting.get(queue) ?? new Map<string, Row[]>();
    const rows = keys.get(key) ?? [];
    rows.splice(
      rows.findLastIndex(({ order }) => order <= row.order) + 1,
      0,
      row,
    );
    this.#waiting.set(queue, keys.set(key, rows));
  }

  #remove(id: string, work: string): void {
    const own = this.#tickets.get(id), row = own?.get(work);
    if (!own || !row) return;
    own.delete(work);
    if (own.size === 0) this.#tickets.delete(id);
    if (this.#running.delete(row)) return;
    const keys = this.#waiting.get(row.queue)!, rows = keys.get(row.key)!;
    rows.splice(rows.indexOf(row), 1);
    if (rows.length === 0) keys.delete(row.key);
    if (keys.size === 0) this.#waiting.delete(row.queue);
  }
}
