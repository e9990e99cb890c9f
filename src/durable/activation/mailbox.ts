/**
 * What waits in memory for a durable actor, in order.
 *
 * @module
 */
import type { InboxEntry } from "../../ports/coordination.ts";
import type { Input } from "../xstate/run.ts";
import type { Wanted } from "../format/receipts.ts";
import type { Sent } from "../format/record.ts";
import {
  type Batch,
  isRead,
  type Message,
  OCCURRENCE,
  type Outcome,
  STRICT,
} from "../format/message.ts";
import type { Slot } from "../actor/replies.ts";
import { splitTrace } from "../format/traced_letter.ts";

/** Messages that wait for one actor. Further ones must be sent again. */
const WAITING_MAX = 4_096;

/** Messages processed with one append. */
const BATCH_MAX = 256;

/** A batch of messages that wait for their outcomes. */
export class OpenBatch {
  readonly from: string;
  /** Number of its first message. */
  readonly first: number;
  readonly isRepeated: boolean;
  readonly #done = Promise.withResolvers<readonly Outcome[]>();
  readonly #outcomes: Outcome[] = [];
  #waiting: number;

  constructor({ from, messages, isRepeated = false }: Batch) {
    // If the answer gets lost, a message that was turned down must not pass for processed since a later one was.
    this.isRepeated = isRepeated || messages.findLastIndex(isControl) > 0;
    this.from = from;
    this.first = messages[0]?.n ?? 0;
    this.#waiting = messages.length;
    if (messages.length === 0) this.#done.resolve([]);
  }

  /** Resolves to the outcomes of all messages. Rejects if one has none. */
  get outcomes(): Promise<readonly Outcome[]> {
    return this.#done.promise;
  }

  settle(at: number, outcome: Outcome): void {
    this.#outcomes[at] = outcome;
    if (--this.#waiting === 0) this.#done.resolve(this.#outcomes);
  }

  fail(error: unknown): void {
    this.#done.reject(error);
  }
}

/** Whether a message may change an actor that takes no events. */
function isControl(message: Message): boolean {
  return "control" in message && !isRead(message);
}

/** A message that waits for its outcome. */
export interface Received {
  readonly message: Message;
  readonly batch: OpenBatch;
  /** Its position in the batch. */
  readonly at: number;
  /** Set once the actor has processed it. */
  slot: Slot | undefined;
}

/** An event from the inbox in the store. It is removed there with its effect, so it needs no receipt. */
interface Fetched extends Pick<Received, "message" | "slot"> {
  readonly letter: InboxEntry;
  readonly batch: Sent;
}

export type Item = Received | Fetched | { readonly input: Input } | {
  /** Number of a message from the outbox that has arrived. */
  readonly confirmed: number;
};

export function letterOf(entry: InboxEntry): Item {
  const { body, trace } = splitTrace(entry.body);
  const isOccurrence = body.startsWith(OCCURRENCE);
  const isRequest = isOccurrence || body.startsWith(STRICT);
  const letter = { ...entry, body: isRequest ? body.slice(1) : body };
  const message = { n: 0, event: letter.body, isRequest, isOccurrence, trace };
  return { letter, message, batch: { from: "", first: 0 }, slot: undefined };
}

/** Whether a sender waits for the outcome. */
export function isAsked(item: Item): item is Received {
  return "at" in item;
}

export function isDeletion(item: Item): boolean {
  return "message" in item && "control" in item.message &&
    item.message.control === "delete";
}

/** Numbers of the events that leave the inbox in the store; undefined for none. Those for a parked actor stay. */
export function consumedBy(
  items: readonly Item[],
): readonly number[] | undefined {
  let numbers: number[] | undefined;
  for (const item of items) {
    if (!("letter" in item)) continue;
    const { outcome } = item.slot!;
    if (outcome.type !== "failure" || outcome.code !== "parked") {
      (numbers ??= []).push(item.letter.number);
    }
  }
  return numbers;
}

/** The receipts that tell whether the items were processed before. */
export function wantedBy(items: readonly Item[]): readonly Wanted[] {
  const senders = new Set<string>(), ids: Wanted[] = [];
  for (const { batch, message } of items.filter(isAsked)) {
    if (!isRead(message)) senders.add(batch.from);
    if ("id" in message && message.id !== undefined) {
      ids.push({ id: message.id });
    }
  }
  return [...senders.values().map((from) => ({ from })), ...ids];
}

export class Queue {
  #items: Item[] = [];
  /** Number of items to process one by one. */
  #singly = 0;

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  get isFull(): boolean {
    return this.#items.length >= WAITING_MAX;
  }

  get hasMessages(): boolean {
    return this.#items.some((item) => "message" in item);
  }

  get hasAsked(): boolean {
    return this.#items.some(isAsked);
  }

  get hasLetters(): boolean {
    return this.#items.some((item) => "letter" in item);
  }

  /** Whether something waits, and only for the snapshot. */
  get isReading(): boolean {
    return !this.isEmpty &&
      this.#items.every((item) => isAsked(item) && isRead(item.message));
  }

  add(item: Item): void {
    this.#items.push(item);
  }

  /** Removes what is processed with the next append. A deletion goes alone: what follows is for another actor. */
  take(): readonly Item[] {
    if (this.#singly > 0) {
      this.#singly--;
      return this.#items.splice(0, 1);
    }
    const end = this.#items.findIndex((item, at) =>
      at === BATCH_MAX || isDeletion(item)
    );
    return this.#items.splice(0, end < 0 ? BATCH_MAX : Math.max(1, end));
  }

  putBack(items: readonly Item[]): void {
    this.#items.unshift(...items);
  }

  /** Puts items back, to process them one by one, since one of them fails. */
  separate(items: readonly Item[]): void {
    this.putBack(items);
    this.#singly = items.length;
  }

  /** Puts back an item that is no message. All messages go ahead of it, and the other items keep their order. */
  defer(item: Item): void {
    const messages = this.remove((each) => "message" in each);
    this.#items = [...messages, item, ...this.#items];
  }

  /** Removes and returns the items of a kind. */
  remove<Kind extends Item>(
    isOfKind: (item: Item) => item is Kind,
  ): readonly Kind[] {
    const removed = this.#items.filter(isOfKind);
    if (removed.length > 0) {
      this.#items = this.#items.filter((item) => !isOfKind(item));
    }
    return removed;
  }
}
