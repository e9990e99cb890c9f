/**
 * Checks that no work gets a place before earlier work of its key that the end of a lease has interrupted, and that
 * none starts in a reserved place while other work waits.
 *
 * @module
 */
import type { Grant } from "../../src/durable/host/queue_ledger.ts";
import type { QueueState, Ticket } from "../../src/ports/queues.ts";
import type { Append } from "../../src/ports/store.ts";
import type { ModelCluster } from "./model_cluster.ts";

const QUEUE = "m/pay";

export function turnChecker(cluster: ModelCluster): ModelCluster["onCall"] {
  const tickets = new Map<string, Ticket>();
  /** Work that has stepped aside, since its actor couldn't be loaded or stored. */
  const postponed = new Set<unknown>();
  /** By version of the ledger: the leases that every writer of the next version knew to be over. */
  const ended = new Map<unknown, ReadonlySet<string>>();
  let before: readonly string[] = [];
  return (method, given, result) => {
    if (method === "postponeTicket") postponed.add(given[1]);
    else if (method === "readQueue") {
      const { version } = result as QueueState;
      if (!ended.has(version)) ended.set(version, new Set(cluster.endedLeases));
    } else if (method === "append") {
      for (const [at, { commit }] of (given[0] as Append[]).entries()) {
        if (!(result as boolean[])[at]) continue;
        const isPassing = tickets.values().some(({ queue, lease }) =>
          lease === null && commit?.unqueued?.includes(queue)
        );
        if (isPassing) cluster.wrong.push("work passed a ticket that waited");
        for (const work of commit?.ticketsEnded ?? []) tickets.delete(work);
        for (const ticket of commit?.tickets ?? []) {
          tickets.set(ticket.work, ticket);
        }
      }
    } else if (method === "writeLedger" && given[0] === QUEUE && result) {
      const granted = JSON.parse(given[2] as string).grants.map((
        { work }: Grant,
      ) => work);
      const passed = [...tickets.values()].filter(({ work, queue, lease }) =>
        queue === QUEUE &&
        ended.get(given[1])?.has(lease!) && !postponed.has(work) &&
        !granted.includes(work)
      );
      for (const { work, key, order } of tickets.values()) {
        const isNew = granted.includes(work) && !before.includes(work);
        if (
          isNew &&
          passed.some((other) => other.key === key && other.order < order)
        ) {
          cluster.wrong.push("interrupted work lost its turn");
        }
      }
      before = granted;
    }
  };
}
