/**
 * What waits for a durable actor, in order.
 *
 * @module
 */
import type { Input } from "../machine/held_actor.ts";
import type { Batch, Message, Outcome } from "../record/message.ts";
import type { Slot } from "../record/replies.ts";

/** Messages that wait for one actor. Further ones must be sent again. */
const WAITING_MAX = 4_096;

/** Messages processed with one append. */
const BATCH_MAX = 256;

/** A batch of messages that wait for their outcomes. */
export class OpenBatch {
  readonly from: string;
  /** Number of its first message. */
  readonly first: number;
  readonly #done = Promise.withResolvers<readonly Outcome[]>();
  readonly #outcomes: Outcome[] = [];
  #waiting: number;

  constructor({ from, messages }: Pick<Batch, "from" | "messages">) {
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

/** A message that waits for its outcome. */
export interface Received {
  readonly message: Message;
  readonly batch: OpenBatch;
  /** Its position in the batch. */
  readonly at: number;
  /** Set once the actor has processed it. */
  slot: Slot | undefined;
}

export type Item = Received | { readonly input: Input } | {
  /** Number of a message from the outbox that has arrived. */
  readonly confirmed: number;
};

export class Inbox {
  #items: Item[] = [];
  /** Number of items to process one by one. */
  #singly = 0;

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  get isFull(): boolean {
    return this.#items.length >= WAITING_MAX;
  }

  add(item: Item): void {
    this.#items.push(item);
    const isDeletion = "message" in item && "control" in item.message &&
      item.message.control === "delete";
    // The messages after it are for another actor.
    if (isDeletion) this.#singly = this.#items.length;
  }

  /** Removes what is processed with the next append. */
  take(): readonly Item[] {
    if (this.#singly === 0) return this.#items.splice(0, BATCH_MAX);
    this.#singly--;
    return this.#items.splice(0, 1);
  }

  /** Puts items back, to process them one by one, since the machine throws for one of them. */
  separate(items: readonly Item[]): void {
    this.#items.unshift(...items);
    this.#singly = items.length;
  }

  /** Removes the events that the actor's own work and actions have sent. */
  dropInputs(): void {
    this.#items = this.#items.filter((item) => !("input" in item));
  }

  clear(): readonly Item[] {
    return this.#items.splice(0);
  }
}
