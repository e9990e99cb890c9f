/**
 * Finds the asks in a mailbox that can't be answered in time. `LoadShedder` has the rules.
 *
 * Such an ask is only marked, and keeps its place. Only its turn shows whether it is a repeat, and a sender's receipt must
 * record its messages in their order.
 *
 * @module
 */
import type {
  Deadline,
  LoadShedder,
} from "../../protocol/general/load_shedder.ts";
import { WAITING_MAX } from "../../protocol/messaging/backlog.ts";
import { deadlineOf, isShed, type Item, type Turn } from "../actor/turn.ts";
import { type Batch, overloaded } from "../format/message.ts";
import type { Mailbox } from "./mailbox.ts";
import type { TurnLimit } from "./turn_limit.ts";

export class Shedding {
  readonly #shedder: LoadShedder;
  readonly #mailbox: Mailbox;
  readonly #turnLimit: TurnLimit;
  /** Since when the actor has worked for its next answers, by the wall clock. Undefined while nothing waits. */
  #sinceMs: number | undefined;
  /** What an item has cost in the previous turn, with its share of the commit. */
  #itemMs = Infinity;

  constructor(shedder: LoadShedder, mailbox: Mailbox, turnLimit: TurnLimit) {
    this.#shedder = shedder;
    this.#mailbox = mailbox;
    this.#turnLimit = turnLimit;
  }

  /** Notes the new messages of a batch, and the asks that its sender had no room for. */
  offered({ messages, pending = 0, overflow }: Batch, wallMs: number): void {
    const shedder = this.#shedder, { count = 0, limitMs = 0 } = overflow ?? {};
    shedder.offered(wallMs, messages.length - pending + count);
    if (!overflow) return;
    const ask = { limitMs, untilMs: wallMs + limitMs };
    shedder.overflowed(WAITING_MAX, ask, wallMs);
    if (!shedder.isFlooded(wallMs)) return;
    for (let n = 0; n < count; n++) shedder.refusal();
  }

  /** Call it before a turn takes its items. */
  shed(wallMs: number): void {
    const { waiting } = this.#mailbox;
    if (waiting.length === 0) return;
    this.#sinceMs ??= wallMs;
    const line = {
      [Symbol.iterator]: (): Iterator<Item> =>
        waiting.values().filter((it) => !isShed(it)),
    };
    for (
      const item of this.#shedder.shed(line, this.#deadlineOf, wallMs, true)
    ) {
      if (item.type === "message") item.isShed = true;
    }
  }

  /** Call it after each turn with items. */
  answered({ items, answers }: Turn, wallMs: number): void {
    const shedder = this.#shedder, sinceMs = this.#sinceMs;
    this.#sinceMs = this.#mailbox.isEmpty ? undefined : wallMs;
    let served = 0;
    items.forEach((item, at) => {
      if (!isShed(item)) served++;
      else if (answers[at]!.outcome === overloaded) shedder.refusal();
    });
    if (sinceMs === undefined || served === 0) return;
    // The shedder ignores one slow step, but a commit that stalls is slow for all items of its turn.
    const itemMs = (wallMs - sinceMs) / served;
    const usualMs = Math.min(itemMs, 2 * this.#itemMs);
    this.#itemMs = itemMs;
    for (let n = 0; n < served; n++) shedder.measured(usualMs);
  }

  /** A caller that doesn't wait for even one commit means to come back with its id. */
  readonly #deadlineOf = (item: Item): Deadline | undefined => {
    const deadline = deadlineOf(item);
    return deadline && deadline.limitMs > this.#turnLimit.commitMs
      ? deadline
      : undefined;
  };
}
