/**
 * Delivers the events that an actor keeps in its state until they are confirmed: those for actors that may be in another
 * store, and all of them if its store has no inboxes.
 *
 * @module
 */
import type { Outgoing } from "../format/record.ts";
import type { ActivationHost } from "./activation_host.ts";

export class Outbox {
  readonly #from: string;
  readonly #host: ActivationHost;
  readonly #confirmed: (n: number) => void;
  /** Stops the deliveries that are under way, by their numbers. */
  readonly #cancels = new Map<number, () => void>();
  #posted = 0;

  constructor(
    from: string,
    host: ActivationHost,
    confirmed: (n: number) => void,
  ) {
    this.#from = from;
    this.#host = host;
    this.#confirmed = confirmed;
  }

  /** Sends those of the stored events that it hasn't sent yet. */
  post(outbox: readonly Outgoing[]): void {
    const { mailer, refused } = this.#host;
    for (const { n, to, event, trace } of outbox) {
      if (n <= this.#posted) continue;
      this.#posted = n;
      const cancels = this.#cancels;
      const cancel = mailer.send({
        from: this.#from,
        to,
        message: { n, event, isRequest: false, ...(trace && { trace }) },
        timeoutMs: Infinity,
        done: (outcome) => {
          cancels.delete(n);
          // This node is stopping. Another one sends the event again.
          if (outcome === "closed") return;
          refused(to, event, outcome);
          this.#confirmed(n);
        },
      });
      cancels.set(n, cancel);
    }
  }

  /** Leaves the rest to the next holder. */
  cancel(): void {
    this.#cancels.forEach((cancel) => cancel());
  }
}
