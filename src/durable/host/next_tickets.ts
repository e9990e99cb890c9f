/**
 * Chooses the work that starts next: keys take turns, and the work of each key starts by priority, and then in order.
 *
 * @module
 */
import type {
  QueuePage,
  WaitingKey,
  WaitingTicket,
  WorkQueues,
} from "../../ports/queues.ts";
import { arrivalOf } from "../actor/tickets.ts";
import type { Lap, QueueLedger } from "./queue_ledger.ts";

/** Keys read from the store at once. */
const KEYS_PAGE = 64;

/**
 * The order of a key's first ticket shows whether the key waited when the lap began. With priorities it doesn't, so up to so
 * many keys get a turn without that proof. Without a limit, new keys could keep a lap from ending.
 */
const LATE_MAX = 64;

/**
 * Returns up to `page.limit` tickets for whose keys the ledger has room, and moves its lap on. Once it has `freeMax`, it
 * stops before the next actor without a holder.
 */
export async function nextTickets(
  store: Pick<WorkQueues, "findWaitingKeys" | "findTickets">,
  page: QueuePage,
  ledger: QueueLedger,
  freeMax = Infinity,
): Promise<readonly WaitingTicket[]> {
  const { grants } = ledger;
  const turns = new Map<string, Lap>();
  for await (const lap of turnsFrom(store, page, ledger)) {
    if (!turns.has(lap.after) && ledger.room(lap.after) > 0) {
      turns.set(lap.after, lap);
    }
    // Tickets that are granted may still wait in the store.
    if (turns.size >= page.limit + grants.length) break;
  }
  if (turns.size === 0) return [];
  const share = Math.ceil(page.limit / turns.size);
  const granted = Map.groupBy(grants, ({ key }) => key);
  const limit = share +
    Math.max(0, ...granted.values().map(({ length }) => length));
  const found = await store.findTickets({ ...page, limit }, [...turns.keys()]);
  const byKey = Map.groupBy(
    found.filter(({ id, work, key }) =>
      !granted.get(key)?.some((grant) => grant.work === work && grant.id === id)
    ),
    ({ key }) => key,
  );
  const next = new Set<WaitingTicket>(), ids = new Set<string>();
  choose: for (let at = 0; at < share; at++) {
    for (const [key, lap] of turns) {
      const ticket = byKey.get(key)?.[at];
      if (!ticket || next.size === page.limit || at >= ledger.room(key)) {
        continue;
      }
      const isFree = ticket.holder === null && !ids.has(ticket.id);
      if (isFree && next.size >= freeMax) break choose;
      ids.add(ticket.id);
      next.add(ticket);
      ledger.lap = lap;
    }
  }
  return found.filter((ticket) => next.has(ticket));
}

/** Yields the lap as it is after the turn of each key: the rest of this lap, and then a new one. */
async function* turnsFrom(
  store: Pick<WorkQueues, "findWaitingKeys">,
  page: QueuePage,
  { lap: current, hasPriorities }: QueueLedger,
): AsyncGenerator<Lap> {
  const read = (after: string): Promise<readonly WaitingKey[]> =>
    store.findWaitingKeys({ ...page, limit: KEYS_PAGE }, after);
  const first = await read("");
  let { late = 0 } = current;
  for (
    const lap of [current, { after: "", orderMax: (page.nowMs + 1) * 1_000 }]
  ) {
    let keys = lap.after === "" || first.length < KEYS_PAGE
      ? first
      : await read(lap.after);
    while (keys.length > 0) {
      for (const { key, order } of keys) {
        if (order === null || key <= lap.after) continue;
        if (lap !== current || arrivalOf(order, page.nowMs) <= lap.orderMax) {
          yield { ...lap, after: key, ...(lap === current && { late }) };
        } else if (hasPriorities && late < LATE_MAX) {
          yield { ...lap, after: key, late: ++late };
        }
      }
      keys = keys.length < KEYS_PAGE ? [] : await read(keys.at(-1)!.key);
    }
  }
}
