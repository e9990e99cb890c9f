/**
 * Counts postponed events for people: in the inspector, problems, metrics and `waiting()`.
 *
 * @module
 */
import { Attached } from "../attached.ts";
import type { Machine, PostponedEvents } from "./queue.ts";

/** An event that waits, in memory or in a stored state. */
export interface Waiter {
  readonly type: string;
  /** By the wall clock. */
  readonly sinceMs: number;
  /** The path of the child machine at which it waits, such as `printer/tray`. */
  readonly child?: string;
}

/** The events of one type at one machine. `sinceMs` is that of the oldest. */
export interface PostponedCount extends Waiter {
  readonly count: number;
}

/** A node's `PostponedHost.watch`, by the clock of that node. */
export const postponedWatchers: Attached<
  (events: PostponedEvents) => () => void
> = new Attached("postponedWatcher");

/** The events that wait at the machine `top` and at its descendants. */
export function waitersOf(
  events: PostponedEvents,
  top: object = events.root,
): Waiter[] {
  return events.all().flatMap(({ event: { type }, sinceMs, machine }) => {
    const ids: string[] = [];
    let each: Machine & { _parent?: Machine } | undefined = machine;
    for (; each && each !== top; each = each._parent) ids.unshift(each.id);
    if (!each) return [];
    return { type, sinceMs, ...ids.length > 0 && { child: ids.join("/") } };
  });
}

/** Returns the counts with the longest wait first. */
export function countsOf(waiters: readonly Waiter[]): PostponedCount[] {
  const oldestFirst = waiters.toSorted((a, b) => a.sinceMs - b.sinceMs);
  const lines = Map.groupBy(oldestFirst, (it) => `${it.child}\n${it.type}`);
  return [...lines.values()].map((all) => ({ ...all[0]!, count: all.length }));
}
