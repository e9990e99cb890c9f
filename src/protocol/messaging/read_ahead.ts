/**
 * The messages that a connection has read ahead of their delivery, because it has fallen behind. Only so can its node see which
 * asks won't be answered in time. Everything keeps its order: events, replies and Erlang's signals.
 *
 * @module
 */
import type { AskTime } from "../general/load_shedder.ts";
import {
  type Delay,
  SharedLine,
  type SharedLineHost,
} from "../general/shared_line.ts";
import {
  isTime,
  type Peer,
  type Remainder,
  REQUESTS_MAX,
  timeIn,
} from "./peer.ts";

/** Limit of the characters of the waiting messages. `REQUESTS_MAX` limits their number. Further ones wait in the connection. */
const CHARS_MAX = 8_000_000;

type Item =
  & { readonly chars: number }
  & (
    | { readonly message: readonly unknown[]; readonly isMarked: boolean }
    | { readonly task: () => void }
  );

export class ReadAhead {
  readonly #peer: () => Peer;
  readonly #line: SharedLine<Item>;
  readonly #onInvalid: () => void;
  #chars = 0;
  /** The peer's `time` behind the last message of the line. */
  #time: AskTime | undefined;
  /** The rest of the broadcast that has its turn. */
  #remainder: Remainder | void = undefined;

  /** Calls `onInvalid` when it is the turn of an invalid message. */
  constructor(host: SharedLineHost, peer: () => Peer, onInvalid: () => void) {
    this.#line = new SharedLine(host, () => peer().heldShedder);
    this.#peer = peer;
    this.#onInvalid = onInvalid;
  }

  get isEmpty(): boolean {
    return this.#line.size === 0 && !this.#remainder;
  }

  /** Whether all messages must join the line. During a flood, its shedders would otherwise miss a part of the load. */
  get isInUse(): boolean {
    return !this.isEmpty || this.#line.isFlooded;
  }

  get isFull(): boolean {
    return this.#line.size >= REQUESTS_MAX || this.#chars >= CHARS_MAX;
  }

  /** Whether the next message is a reason to read ahead, since it may be refused. Call it only while the line is empty. */
  isWorthwhile(message: readonly unknown[]): boolean {
    if (message[0] !== 1) return false;
    const peer = this.#peer();
    return peer.time !== undefined && peer.isAsk(message);
  }

  add(
    message: readonly unknown[],
    isMarked: boolean,
    chars: number,
    arrivedAtMs: number,
  ): void {
    const peer = this.#peer();
    if (this.isEmpty) this.#time = peer.time;
    if (isTime(message)) this.#time = timeIn(message);
    const time = peer.isAsk(message) ? this.#time : undefined;
    const item = { message, isMarked, chars };
    this.#chars += chars;
    this.#line.add(item, peer.actorOf(message), time, arrivedAtMs);
  }

  /** Runs `task` once the messages that wait now are delivered. `chars` is about the length of what it keeps. */
  addTask(task: () => void, chars: number): void {
    this.#chars += chars;
    this.#line.add({ task, chars });
  }

  /** Delivers a message to one actor. Returns false if none waits. */
  step(): boolean {
    if (this.isEmpty) return false;
    if (!this.#remainder) this.#line.step(this.#deliver);
    else {
      try {
        if (!this.#remainder()) this.#remainder = undefined;
      } catch {
        this.#onInvalid();
      }
    }
    return true;
  }

  readonly #deliver = (item: Item, delay?: Delay): void => {
    this.#chars -= item.chars;
    if ("task" in item) return item.task();
    const { message, isMarked } = item;
    try {
      this.#remainder = this.#peer().receiveAfter(delay, message, isMarked);
    } catch {
      this.#onInvalid();
    }
  };
}
