/**
 * How the processes that host a type divide its limited work among themselves, by what their leases say.
 *
 * A _slot_ is room for one run under `perNode.concurrency`.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import type { WorkPolicy } from "../../api/durable_work.ts";
import type { About } from "../cluster/lease.ts";

/** The processes that may start work now. One that drains or is silent starts nothing. */
export function takers<Peer extends About & { readonly isStale?: boolean }>(
  all: readonly Peer[],
): readonly Peer[] {
  return all.filter(({ isTaking, isStale }) => isTaking && !isStale);
}

/** The limits that count for all processes, as a text for `About.shares`. Undefined if there is no `concurrency` to share. */
export function termsOf(policy: WorkPolicy): string | undefined {
  if (policy.concurrency === undefined) return undefined;
  return [policy, policy.perKey]
    .flatMap((it) => [it?.concurrency, it?.rate?.count, it?.rate?.perMs])
    .join();
}

/**
 * How many runs a process without `perNode` takes from a queue: an even share of `concurrency`, or more if the slots of
 * `others` are too few for their shares. Only a process with the same limits gets one, since another may never fill it.
 */
export function shareOf(
  queue: string,
  policy: WorkPolicy,
  others: readonly About[],
): number {
  const { concurrency = Infinity } = policy, terms = termsOf(policy);
  const slots = others
    .filter(({ shares }) => shares?.[queue] === terms)
    .map(({ slots }) => slots?.[queue] ?? Infinity)
    .sort((a, b) => a - b);
  let left = concurrency, count = slots.length + 1;
  for (const own of slots) left -= Math.min(own, left / count--);
  return concurrency < Infinity ? Math.ceil(left) : Infinity;
}

/** The slots of all these processes that host the queue's type. Infinite if one of them has no `perNode` for it. */
export function slotsOf(queue: string, all: readonly About[]): number {
  return all
    .filter(({ types }) => types.some(([type]) => queue.startsWith(`${type}/`)))
    .reduce((sum, { slots }) => sum + (slots?.[queue] ?? Infinity), 0);
}

/** Adds the slots that can run the work for which an actor waits. `all` has the processes by lease, and `holder` is the actor's. */
export function withSlots(
  waiting: Waiting & { readonly for: "limit" },
  type: string,
  all: ReadonlyMap<string, About>,
  holder: string | null | undefined,
): Waiting {
  const own = all.get(holder ?? "");
  const able = own ? [own] : takers([...all.values()]);
  const slots = slotsOf(`${type}/${waiting.name}`, able);
  if (slots === Infinity) return waiting;
  const why = own
    ? `Its other work keeps it on ${own.node}, where perNode.concurrency is ${slots}`
    : slots > 0
    ? `The perNode.concurrency of all nodes adds up to ${slots}`
    : "No node runs it, since perNode.concurrency is 0 on all of them";
  const text = `${waiting.text}. ${why}`;
  return { ...waiting, slots, ...own && { node: own.node }, text };
}
