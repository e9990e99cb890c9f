/**
 * With `requeue`, each retry of a step counts for the rate. A function that can't return to its queue, because another step
 * runs, adds a ticket for the retry instead. `../host/retry_grants.ts` grants those.
 *
 * @module
 */
import type { WorkPolicy } from "../../api/durable_work.ts";
import type { Clock, Random } from "../../ports/world.ts";
import { uuidOf } from "../../protocol/general/uuid.ts";
import type { Run } from "../../statecharts/run.ts";
import { Attached } from "../../xstate/attached.ts";

/** Precedes the key of a retry's ticket. No other key starts with it, and all sort before it. */
export const RETRY_KEY = "~";

/** What each ticket starts, by the clock of a replica and the ticket's id. */
const waiting = new Attached<Map<string, () => void>>("retryTickets");

/** Whether the retries of steps count for a rate. */
export function isPaced(policy: WorkPolicy | undefined): boolean {
  return policy?.requeue === true &&
    (policy.rate ?? policy.perKey?.rate) !== undefined;
}

/** Starts the retry that waits with this ticket on the replica with this clock. Returns whether there is one. */
export function startRetry(clock: Clock, ticket: string): boolean {
  const start = waiting.get(clock)?.get(ticket);
  start?.();
  return start !== undefined;
}

/**
 * Returns a function that calls `wake` once the rate allows a retry in this run, and returns what ends that wait. The run has
 * one ticket at a time, so that a large batch doesn't fill the actor's state. Each has a new id, so that no grant is used twice.
 */
export function queueOfRetries(
  run: Run,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): (wake: () => void) => () => void {
  const all = waiting.get(clock) ?? new Map(), wakes = new Set<() => void>();
  waiting.set(clock, all);
  const renew = (): void => {
    all.delete(run.retryTicket?.id);
    const id = wakes.size > 0 && uuidOf(random.bytes(16));
    if (id) all.set(id, start);
    run.retryTicket = id ? { id, start } : undefined;
  };
  const start = (): void => {
    const [wake] = wakes;
    wakes.delete(wake!);
    renew();
    wake!();
  };
  return (wake) => {
    if (wakes.add(wake).size === 1) renew();
    return () => void (wakes.delete(wake) && wakes.size === 0 && renew());
  };
}
