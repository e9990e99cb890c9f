/**
 * Indexes timers by actor. XState 5.33.4 keeps the timers of a system in one object, `_scheduledEvents`, and searches
 * all of it whenever an actor ends.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";

/** The parts of an actor system that hold its timers. */
export interface TimerSystem {
  readonly scheduler: {
    cancel(source: AnyRef, id: string): void;
    cancelAll(source: AnyRef): void;
  };
  readonly _snapshot: { _scheduledEvents: Record<string, Scheduled> };
}

interface Scheduled {
  readonly source: AnyRef;
  readonly id: string;
  readonly event: { readonly type: string };
  readonly delay: number;
  /** In wall-clock time, whichever clock runs the timer. */
  readonly startedAt: number;
}

const scheduledBy = new WeakMap<AnyRef, Map<string, Scheduled>>();

/** Starts to index the timers of a system. */
export function indexTimers({ scheduler, _snapshot }: TimerSystem): void {
  const add = (scheduled: Scheduled) => {
    const { source, id } = scheduled;
    const own = scheduledBy.get(source);
    if (own) own.set(id, scheduled);
    else scheduledBy.set(source, new Map([[id, scheduled]]));
  };
  // XState adds an entry when it sets a timer, and deletes it when the timer fires or is cancelled.
  const indexed = (all: Record<string, Scheduled>) => {
    for (const scheduled of Object.values(all)) add(scheduled);
    return new Proxy(all, {
      set(target, key, scheduled: Scheduled) {
        add(scheduled);
        return Reflect.set(target, key, scheduled);
      },
      deleteProperty(target, key) {
        const scheduled = target[key as string];
        if (scheduled) scheduledBy.get(scheduled.source)?.delete(scheduled.id);
        return Reflect.deleteProperty(target, key);
      },
    });
  };
  let events = indexed(_snapshot._scheduledEvents);
  Object.defineProperty(_snapshot, "_scheduledEvents", {
    get: () => events,
    // XState creates a new object when the root starts.
    set: (all: Record<string, Scheduled>) => void (events = indexed(all)),
  });
  scheduler.cancelAll = (source) => {
    for (const id of [...scheduledBy.get(source)?.keys() ?? []]) {
      scheduler.cancel(source, id);
    }
  };
}

/** The timers of an actor, if its system is indexed. */
export function scheduledOf(ref: AnyRef): Iterable<Scheduled> {
  return scheduledBy.get(ref)?.values() ?? [];
}
