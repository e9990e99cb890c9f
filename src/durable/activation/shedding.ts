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
import type { Batch } from "../format/message.ts";
import { type Mailbox, TURN_MAX } from "./mailbox.ts";
import type { TurnLimit } from "./turn_limit.ts";

/** Limit of the steps for which asks are spared, in ms. It is half of the longest wait in a flood. */
const SPARED_MS = 250;

/** The time that an answer needs to reach its caller, in ms. */
const MARGIN_MS = 50;

export class Shedding {
  readonly #shedder: LoadShedder;
  readonly #mailbox: Mailbox;
  readonly #turnLimit: TurnLimit;
  /** Since when the actor has worked for its next answers, by the wall clock. Undefined while nothing waits. */
  #sinceMs: number | undefined;
  /** What an item has cost in the previous turn, without its share of the commit. */
  #stepMs = 0;

  constructor(shedder: LoadShedder, mailbox: Mailbox, turnLimit: TurnLimit) {
    this.#shedder = shedder;
    shedder.isBlocking = true;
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
    const line = this.#mailbox.waiting.filter((item) => !isShed(item));
    if (line.length === 0) return;
    this.#sinceMs ??= wallMs;
    const spared = this.#sparedIn(line, wallMs), { commitMs } = this.#turnLimit;
    const refusable = (item: Item): Deadline | undefined => {
      const deadline = spared.has(item) ? undefined : deadlineOf(item);
      // A caller that doesn't wait for even one commit means to come back with its id.
      return deadline && deadline.limitMs > commitMs ? deadline : undefined;
    };
    for (const item of this.#shedder.shed(line, refusable, wallMs, true)) {
      if (item.type === "message") item.shedBy = this.#shedder;
    }
  }

  /** Call it after each turn with items. */
  answered({ items }: Turn, wallMs: number): void {
    const shedder = this.#shedder, sinceMs = this.#sinceMs;
    this.#sinceMs = this.#mailbox.isEmpty ? undefined : wallMs;
    const served = items.filter((item) => !isShed(item)).length;
    if (sinceMs === undefined || served === 0) return;
    const { ms, commitMs } = this.#turnLimit;
    shedder.batchMs = ms + commitMs;
    this.#stepMs = Math.max(0, (wallMs - sinceMs - commitMs) / served);
    shedder.took(wallMs, sinceMs, served);
  }

  /**
   * The items that the next turn answers in time. With slow commits, all of them have waited for long, but refusing them would
   * only leave a commit unused.
   */
  #sparedIn(line: readonly Item[], wallMs: number): ReadonlySet<Item> {
    const spared = new Set<Item>(), { ms, commitMs } = this.#turnLimit;
    const stepsMs = Math.min(ms, SPARED_MS, line.length * this.#stepMs);
    const count = Math.min(
      TURN_MAX,
      Math.ceil(stepsMs / this.#stepMs) || line.length,
    );
    const answeredMs = wallMs + stepsMs + commitMs + MARGIN_MS;
    for (const item of line) {
      if (spared.size === count) break;
      if ((deadlineOf(item)?.untilMs ?? Infinity) > answeredMs) {
        spared.add(item);
      }
    }
    return spared;
  }
}
