/**
 * Indexes timers by actor. XState 5.33.5 keeps the timers of a system in one object, `_scheduledEvents`, and searches
 * all of it whenever an actor ends.
 *
 * @module
 */
import { findState, type Scheduled, stateOf } from "./actor_state.ts";

/** The parts of an actor system that hold its timers. */
export interface TimerSystem {
  readonly _snapshot: { _scheduledEvents: Record<string, Scheduled> };
}

/** Starts to index the timers of a system. */
export function indexTimers({ _snapshot }: TimerSystem): void {
  const add = (scheduled: Scheduled) =>
    (stateOf(scheduled.source).timers ??= new Map()).set(
      scheduled.id,
      scheduled,
    );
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
        if (scheduled) {
          findState(scheduled.source)?.timers?.delete(scheduled.id);
        }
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
}
