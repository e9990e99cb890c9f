/**
 * Subscriptions of this process to events of an overlay.
 *
 * @module
 */
import { EventQueue } from "../api/event_queue.ts";
import type { OverlayEvent, OverlaySubscription } from "../api/overlays.ts";
import { wants } from "../protocol/overlay/patterns.ts";
import type { FirstSeconds } from "./first_seconds.ts";

/** Number of events held for a slow iteration. Beyond it, the oldest are dropped and counted. */
export const overlayEventsMax = 4_096;

/** The same limit for their payloads. It holds 4,096 of the largest events that fit into a datagram. */
export const overlayBytesMax = 48 * 1_024 * 1_024;

export class Subscription extends EventQueue<OverlayEvent>
  implements OverlaySubscription {
  readonly eventTypes: ReadonlySet<string>;
  /** Whether others have already got what has waited for this member. */
  isLate = false;

  /** Calls `onClose` once. */
  constructor(eventTypes: ReadonlySet<string>, onClose: () => void) {
    super(overlayEventsMax, onClose, ({ payload }) => payload.length);
    this.eventTypes = eventTypes;
  }
}

/** All subscriptions of this process in one overlay. */
export class Subscribers {
  start: FirstSeconds | undefined;
  readonly #subscriptions = new Set<Subscription>();
  readonly #missed: (event: OverlayEvent) => void;

  /** @param missed Receives each event that a slow subscription dropped. */
  constructor(missed: (event: OverlayEvent) => void) {
    this.#missed = missed;
  }

  /** Events that wait in their queues. */
  get unread(): number {
    return this.#subscriptions.values().reduce(
      (sum, { size }) => sum + size,
      0,
    );
  }

  /** Adds a subscription. Calls `onClose` once. */
  add(eventTypes: ReadonlySet<string>, onClose: () => void): Subscription {
    const types = [...eventTypes], isLate = this.start?.isLate(types) ?? false;
    const subscription = new Subscription(eventTypes, () => {
      this.#subscriptions.delete(subscription);
      this.start?.ended(types);
      onClose();
    });
    subscription.isLate = isLate && !this.start!.replaces(types);
    this.#subscriptions.add(subscription);
    return subscription;
  }

  /** Passes an event to all subscribers of its type. */
  push(event: OverlayEvent): void {
    if (!event.member) this.start?.arrived(event.type);
    for (const subscription of this.#subscriptions) {
      if (!wants(subscription.eventTypes, event.type)) continue;
      const missed = subscription.push(event);
      if (missed) this.#missed(missed);
      while (subscription.bytes > overlayBytesMax) {
        this.#missed(subscription.dropOldest());
      }
    }
  }

  close(): void {
    for (const subscription of [...this.#subscriptions]) subscription.close();
  }
}
