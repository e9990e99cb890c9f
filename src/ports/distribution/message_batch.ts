/**
 * Collects messages between actors, so that they share frames and system calls.
 *
 * @module
 */
import { encodeActorMessages } from "../../wire/distribution/mod.ts";

/**
 * Without TLS, a frame is sent when it has this many characters, or else at the end of the turn. If all frames were sent at
 * the end, both nodes would keep waiting for each other.
 */
const EARLY_CHARS = 1_024;

/** Limit for a frame, and for a message that shares one. Both together stay below the lowest `frame_bytes_max`. */
const FRAME_CHARS = 8_192;

export class MessageBatch {
  readonly #write: (frame: Uint8Array) => void;
  readonly #charsMax: number;
  #messages = "";
  #isFlushDue = false;

  /** With TLS, nothing leaves before the turn ends, so small frames would only cost time. */
  constructor(write: (frame: Uint8Array) => void, isTls: boolean) {
    this.#charsMax = isTls ? FRAME_CHARS : EARLY_CHARS;
    this.#write = write;
  }

  /** Sends a message, which is JSON. */
  post(message: string): void {
    // Other messages must not push a large one over the receiver's limit.
    if (message.length >= FRAME_CHARS) this.flush();
    this.#messages += this.#messages === "" ? message : `,${message}`;
    if (this.#messages.length >= this.#charsMax) return this.flush();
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
