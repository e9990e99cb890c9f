/**
 * A stream of events for listeners and iterations.
 *
 * @module
 */

import { EventQueue } from "./event_queue.ts";
import { callListener } from "../xstate/triggers.ts";
import { disposable } from "../protocol/general/disposable.ts";

/** Number of events held for a slow iteration. Beyond it, the oldest are dropped. */
export const queuedEventsMax = 1_024;

export class EventStream<Event> implements AsyncIterable<Event> {
  readonly #listeners = new Set<(event: Event) => void>();
  readonly #queues = new Set<EventQueue<Event>>();
  readonly #failed: (error: unknown) => void;
  /** Events published before the first subscription. */
  #early: Event[] | undefined = [];
  #ended = false;
  #dropped = 0;

  /** @param failed Receives errors that listeners throw. The listener stays subscribed. */
  constructor(failed: (error: unknown) => void = () => {}) {
    this.#failed = failed;
  }

  /** Number of events that slow iterations missed. */
  get dropped(): number {
    const now = [...this.#queues].map(({ dropped }) => dropped);
    return now.reduce((sum, dropped) => sum + dropped, this.#dropped);
  }

  publish(event: Event): void {
    if (this.#ended) return;
    if (this.#early && this.#early.push(event) > queuedEventsMax) {
      this.#early.shift();
    }
    // Iterates over a copy: a listener added meanwhile may receive this event as an earlier one.
    for (const listener of [...this.#listeners]) {
      if (this.#listeners.has(listener)) this.#call(listener, event);
    }
  }

  /** Ends all iterations after they have read their remaining events. */
  end(): void {
    this.#ended = true;
    this.#listeners.clear();
    for (const queue of [...this.#queues]) queue.close();
  }

  /** Calls `listener` for each event from now on, and returns a function that unsubscribes it. For internal use. */
  listen(listener: (event: Event) => void): () => void {
    if (!this.#ended) this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Calls `listener` for each event, and returns a function that unsubscribes it. The first subscriber also receives
   * earlier events.
   */
  subscribe(listener: (event: Event) => void): (() => void) & Disposable {
    const early = this.#takeEarly();
    const catchUp = () => {
      while (early.length > 0) this.#call(listener, early.shift()!);
    };
    // Not synchronously, since the listener may use the function that this method returns.
    queueMicrotask(catchUp);
    const stop = this.listen((event) => {
      catchUp();
      return listener(event);
    });
    const unsubscribe = (): void => {
      early.length = 0;
      stop();
    };
    return disposable(unsubscribe, unsubscribe);
  }

  /** Iterates over the events. The first subscriber also receives earlier events. */
  [Symbol.asyncIterator](): EventQueue<Event> {
    const queue = new EventQueue<Event>(queuedEventsMax, () => {
      unsubscribe();
      this.#queues.delete(queue);
      this.#dropped += queue.dropped;
    });
    for (const event of this.#takeEarly()) queue.push(event);
    const unsubscribe = this.listen((event) => void queue.push(event));
    this.#queues.add(queue);
    if (this.#ended) queue.close();
    return queue;
  }

  #takeEarly(): Event[] {
    const early = this.#early ?? [];
    this.#early = undefined;
    return early;
  }

  #call(listener: (event: Event) => void, event: Event): void {
    // An error in a user's listener must not crash the actor that publishes the event.
    callListener(listener, event, this.#failed);
  }
}
