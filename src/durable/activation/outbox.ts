/**
 * Delivers the events that an actor keeps in its state until they are confirmed: those for actors that may be in another
 * store, all of them if its store has no inboxes, and the signals for its parent and its children.
 *
 * @module
 */
import type { Outcome } from "../format/message.ts";
import type { Outgoing } from "../format/record.ts";
import type { ActivationHost } from "./activation_host.ts";

export class Outbox {
  readonly #from: string;
  readonly #host: ActivationHost;
  readonly #confirmed: (n: number) => void;
  /** Stops the deliveries that are under way, by their numbers. */
  readonly #cancels = new Map<number, () => void>();
  /** The children whose deletion is under way. */
  readonly #stopped = new Set<string>();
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
    const { sender, refused } = this.#host;
    for (const outgoing of outbox) {
      const { n, to, event, trace, signal } = outgoing;
      if (n <= this.#posted) continue;
      this.#posted = n;
      if (signal === "stop") this.#stopped.add(to);
      const content = signal
        ? { n, control: "signal", signal, text: event } as const
        : { n, event, isRequest: false };
      const cancel = sender.send({
        from: this.#from,
        to,
        message: trace ? { ...content, trace } : content,
        timeoutMs: Infinity,
        isUrgent: signal === "stop",
        keeps: (outcome) => this.#keeps(outgoing, outcome),
        done: (outcome) => {
          this.#cancels.delete(n);
          // This node is stopping. Another one sends the event again.
          if (outcome === "closed") return;
          if (signal === "stop") this.#stopped.delete(to);
          else if (!this.#stopped.has(to)) refused(to, event, outcome);
          this.#confirmed(n);
        },
      });
      this.#cancels.set(n, cancel);
    }
  }

  /** Leaves the rest to the next holder. */
  cancel(): void {
    this.#cancels.forEach((cancel) => cancel());
  }

  /** Whether something must be sent again later, although it was answered. */
  #keeps({ to, signal }: Outgoing, outcome: Outcome): boolean {
    const isFailure = outcome.type === "failure";
    // What waits for a parked child must not hold up its deletion.
    if (signal !== "stop" && this.#stopped.has(to)) return false;
    if (!signal) return isFailure && outcome.code === "parked";
    // A replica of an older release answers a signal with the snapshot, or can't read the actor.
    return isFailure ? !outcome.isFinal : outcome.type !== "done";
  }
}
