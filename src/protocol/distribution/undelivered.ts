/**
 * Counts and reports dropped messages between processes.
 *
 * @module
 */
import type { OutgoingMessage } from "../../wire/distribution/message.ts";
import { Pid, type Term } from "../../wire/etf/mod.ts";
import type { Outbox } from "./effects.ts";
import { isTagged, parseMessage } from "./message_kinds.ts";

export type UndeliveredReason =
  /** The queue for that node is full. Only counted, since the sender gets an error. */
  | "queue_full"
  | "not_connected"
  /** The process doesn't exist or has ended. */
  | "not_running";

/** Receives the recipient, the reason and the number of messages for each drop. */
export type DropListener = (
  to: string,
  reason: UndeliveredReason,
  count: number,
) => void;

export class Undelivered {
  readonly counts: Record<UndeliveredReason, number> = {
    queue_full: 0,
    not_connected: 0,
    not_running: 0,
  };
  readonly #outbox: Outbox;
  readonly #listener: DropListener | undefined;

  constructor(outbox: Outbox, listener?: DropListener) {
    this.#outbox = outbox;
    this.#listener = listener;
  }

  add(reason: UndeliveredReason, to: string, count = 1): void {
    if (count === 0) return;
    this.counts[reason] += count;
    const listener = this.#listener;
    if (!listener || reason === "queue_full") return;
    // Called later, since the program may send messages in response.
    const report = () => listener(to, reason, count);
    this.#outbox.push({ to: "report", report });
  }
}

/** Whether a loss must be reported. For calls, monitors and links, the sender gets an error instead. `Messaging` reports its own events. */
export function needsReport(message: OutgoingMessage<Term>): boolean {
  switch (message.type) {
    case "send":
      return parseMessage(message.message).type !== "call";
    case "reg_send":
      return parseMessage(message.message).type !== "call" &&
        !isDiscovery(message.message);
    default:
      return message.type === "exit2";
  }
}

/** A scope of `pg` sends this to every node, to find out whether that has the scope too. */
function isDiscovery(message: Term): boolean {
  return isTagged(message, "discover", 2) && message.elements[1] instanceof Pid;
}
