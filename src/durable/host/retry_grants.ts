/**
 * Grants the tickets of steps' retries. They differ from other tickets in two ways:
 *
 * - Only a rate holds them back, since their function has its slot already.
 * - The actor's holder uses the grant as soon as it reads the ledger. If it had to write that first, a replica with a slow
 *   link to the store would never get a turn behind a backlog. So a grant that expires counts as a start.
 *
 * @module
 */
import type { QueuePage, WorkQueues } from "../../ports/queues.ts";
import { RETRY_KEY } from "../actor/retry_tickets.ts";
import type { QueueLedger } from "./queue_ledger.ts";

/** How long the holder may use a grant, in ms. */
const GRANT_MS = 2_000;

/**
 * Whether retries go before other work in the round with this version of the ledger. That is so in half of the rounds, without
 * a period that the rounds of one key could match, so neither can starve the other.
 */
export function areRetriesFirst(version: number): boolean {
  return Math.imul(version, 0x9e3779b1) < 0;
}

/**
 * Adds a grant to the ledger for each retry that the rates allow, for at most `page.limit` of each key. Its time runs from
 * `storeMs()`, since the reads of a slow round would use it up.
 */
export async function grantRetries(
  store: WorkQueues,
  page: QueuePage,
  ledger: QueueLedger,
  storeMs: () => number,
): Promise<void> {
  const hasRoom = (key: string): boolean =>
    ledger.rateRoom() > 0 && ledger.rateRoom(key.slice(RETRY_KEY.length)) > 0;
  const granted = new Set(ledger.grants.map(({ work }) => work));
  for (let after = RETRY_KEY; ledger.rateRoom() > 0;) {
    const found = await store.findWaitingKeys(page, after);
    const keys = found.map(({ key }) => key).filter(hasRoom);
    const tickets = keys.length > 0 ? await store.findTickets(page, keys) : [];
    for (const { id, work, key, holder } of tickets) {
      // Without a holder, the run is over, and the actor's next append removes the ticket.
      if (holder === null || granted.has(work) || !hasRoom(key)) continue;
      ledger.grants.push({
        id,
        work,
        key: key.slice(RETRY_KEY.length),
        lease: holder,
        retryUntilMs: Math.floor(storeMs()) + GRANT_MS,
      });
    }
    if (found.length < page.limit) return;
    after = found.at(-1)!.key;
  }
}
