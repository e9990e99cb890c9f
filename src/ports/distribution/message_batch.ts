/**
 * Collects messages between actors, so that they share frames and system calls.
 *
 * @module
 */
import { encodeActorMessages } from "../../wire/distribution/mod.ts";

/**
 * A frame is sent when it has this many characters, or else at the end of the turn. If all frames were sent at the end,
 * both nodes would keep waiting for each other.
 */
const FRAME_CHARS = 1_024;

/** With a shorter message, a frame stays below the lowest `frame_bytes_max`. */
const ALONE_CHARS = 16_384;

export class MessageBatch {
  readonly #write: (frame: Uint8Array) => void;
  #messages = "";
  #isFlushDue = false;

  constructor(write: (frame: Uint8Array) => void) {
    this.#write = write;
  }

  /** Sends a message, which is JSON. */
  post(message: string): void {
    // Other messages must not push a large one over the receiver's limit.
    if (message.length >= ALONE_CHARS) this.flush();
    this.#messages += this.#messages === "" ? message : `,${message}`;
    if (this.#messages.length >= FRAME_CHARS) return this.flush();
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    queueMicrotask(() => {
      this.#isFlushDue = false;
      this.flush();
    });
  }

  /** Sends the collected messages. Call it before sending anything else. */
  flush(): void {
    if (this.#messages === "") return;
    const frame = encodeActorMessages(this.#messages);
    this.#messages = "";
    this.#write(frame);
  }
}
