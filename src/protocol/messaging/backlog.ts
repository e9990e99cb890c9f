/**
 * Limits the messages that wait on their sender's node. `send` returns false long before they are reached.
 *
 * @module
 */

/** Limit of the waiting events for all recipients together. */
export const EVENTS_MAX = 262_144;

/** One recipient's part of that. A recipient that is stuck must leave room for the others. */
export const SHARE_MAX = EVENTS_MAX / 4;

/** Limit of the waiting calls for one recipient. From as many waiting events on, `send` returns false. */
export const WAITING_MAX = 1_024;

/** From this part of an actor's room for postponed events on, `send` returns false. The rest is for senders that only slow down. */
export const FULLNESS_MAX = 0.5;

/** Counts the events and calls that wait, by recipient. */
export class Backlog {
  readonly #counts = new Map<string, { event: number; call: number }>();
  #events = 0;

  /** Returns false, and counts nothing, if there is no room for the message. */
  add(to: string, kind: "event" | "call"): boolean {
    const counts = this.#counts.get(to) ?? { event: 0, call: 0 };
    const isFull = kind === "call"
      ? counts.call >= WAITING_MAX
      : counts.event >= SHARE_MAX || this.#events >= EVENTS_MAX;
    if (isFull) return false;
    counts[kind]++;
    if (kind === "event") this.#events++;
    this.#counts.set(to, counts);
    return true;
  }

  remove(to: string, kind: "event" | "call", count: number = 1): void {
    const counts = this.#counts.get(to)!;
    counts[kind] -= count;
    if (kind === "event") this.#events -= count;
    if (counts.event + counts.call === 0) this.#counts.delete(to);
  }

  eventsFor(to: string): number {
    return this.#counts.get(to)?.event ?? 0;
  }

  /** Whether the senders of events for this recipient should pause. */
  isBehind(to: string): boolean {
    return this.eventsFor(to) >= WAITING_MAX ||
      this.#events >= EVENTS_MAX / 2;
  }
}
