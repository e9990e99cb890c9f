/**
 * The gaps that an actor owes its machines, because its postponed events or its outbox left no room for events of an overlay.
 *
 * They are reported once an event has left there. A machine that restarts its work at each gap would never make room if
 * each dropped event caused one.
 *
 * @module
 */

/** By event of a listener, the function that tells its machine of a gap. */
export const gapReports: WeakMap<object, () => void> = new WeakMap();

export class OwedGaps {
  readonly #reports = new Set<() => void>();

  /** Call it with an event for which there is no room. That may be an earlier gap. */
  add(event: object): void {
    const report = gapReports.get(event);
    if (report) this.#reports.add(report);
  }

  /** Call it when an event has made room. Its step comes first. */
  report(): void {
    for (const report of this.#reports) queueMicrotask(report);
    this.#reports.clear();
  }
}
