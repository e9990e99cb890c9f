/**
 * Received datagrams that wait to be handled.
 *
 * The kernel buffers only about 270 small ones (20 ms at 13,500 a second), and Deno has no API for a larger buffer. So
 * the inbox first takes everything that Deno receives in one turn of its event loop, which is cheap. Then it handles as
 * many as fit into one turn, and the rest waits here.
 *
 * When the inbox is full, each new datagram waits until the oldest is handled. The kernel then drops what exceeds the
 * node's capacity.
 *
 * @module
 */
import { clearImmediate, setImmediate } from "node:timers";

/** Datagrams that may wait: 150 ms at 13,500 a second. Older ones would be stale. */
export const WAITING_MAX = 2_048;

/** Datagrams handled in one turn. They take about 3 ms, in which 40 more arrive at 13,500 a second. */
export const HANDLED_A_TURN_MAX = 96;

/** Datagrams passed on together. Their listener may handle them in one step. */
export const TOGETHER_MAX = 16;

/** Passes items to `handle`, in order and in small batches. This happens in a later turn, unless the inbox is full. */
export class Inbox<T> {
  readonly #handle: (items: readonly T[]) => void;
  readonly #waiting: T[] = [];
  #turn: NodeJS.Immediate | undefined;

  constructor(handle: (items: readonly T[]) => void) {
    this.#handle = handle;
  }

  push(item: T): void {
    if (this.#waiting.length === WAITING_MAX) this.#handleOldest(1);
    this.#waiting.push(item);
    this.#turn ??= setImmediate(this.#handleSome);
  }

  clear(): void {
    this.#waiting.length = 0;
    clearImmediate(this.#turn);
    this.#turn = undefined;
  }

  readonly #handleSome = (): void => {
    this.#turn = undefined;
    try {
      for (let left = HANDLED_A_TURN_MAX; left > 0; left -= TOGETHER_MAX) {
        this.#handleOldest(TOGETHER_MAX);
      }
    } finally {
      if (this.#waiting.length > 0) {
        this.#turn ??= setImmediate(this.#handleSome);
      }
    }
  };

  #handleOldest(countMax: number): void {
    const items = this.#waiting.splice(0, countMax);
    if (items.length > 0) this.#handle(items);
  }
}
