/**
 * Passes JSON to a worker through shared memory. The worker sleeps until it arrives, outside its event loop,
 * which is faster than `postMessage`.
 *
 * @module
 */

/** The memory starts with the length of the message, which is 0 while there is none. */
const headerBytes = 4;

/** Only reserves addresses. The memory grows to the size of the largest message. */
const bytesMax = 2 ** 30;

const encoder = new TextEncoder(), decoder = new TextDecoder();

/** Holds one message. Both threads create an inbox with the same memory. */
export class WorkerInbox<Message> {
  readonly memory: SharedArrayBuffer;
  readonly #length: Int32Array;

  constructor(
    memory: SharedArrayBuffer = new SharedArrayBuffer(headerBytes, {
      maxByteLength: bytesMax,
    }),
  ) {
    this.memory = memory;
    this.#length = new Int32Array(memory, 0, 1);
  }

  /**
   * Wakes the worker, which must have taken the previous message.
   *
   * @throws {RangeError} If the message is too large.
   */
  put(message: Message): void {
    const bytes = encoder.encode(JSON.stringify(message));
    const end = headerBytes + bytes.length;
    if (end > this.memory.byteLength) this.memory.grow(end);
    new Uint8Array(this.memory, headerBytes, bytes.length).set(bytes);
    Atomics.store(this.#length, 0, bytes.length);
    Atomics.notify(this.#length, 0);
  }

  /** Blocks the thread until there is a message, for `waitMs` at most. */
  take(waitMs: number): Message | undefined {
    Atomics.wait(this.#length, 0, 0, waitMs);
    const length = Atomics.exchange(this.#length, 0, 0);
    if (length === 0) return undefined;
    // Copied, because a decoder refuses memory that can grow.
    const bytes = new Uint8Array(this.memory, headerBytes, length).slice();
    return JSON.parse(decoder.decode(bytes));
  }
}
