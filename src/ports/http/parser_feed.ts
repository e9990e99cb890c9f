/**
 * Limits what the parser of node:http spends on a connection.
 *
 * Each chunk of a chunked body costs about as much as 64 KiB in one piece: 6 MB in chunks of one byte blocked the event
 * loop for half a second, and took 100 bytes of memory each. So the parser gets a few KiB at a time, and a connection
 * that sends more framing than content is closed. After an early response, the rest of the body isn't parsed at all.
 *
 * @module
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { addBackPressure } from "../tcp/back_pressure.ts";

/** Bytes parsed at once: 700 chunks of one byte, or a millisecond. */
const sliceBytes = 4_096;

/** Framing that each request may have: its header and 1,300 chunks of any size. */
const framingBytesMin = 8_192;

/** Bytes of content that allow one more byte of framing. Chunks of 48 bytes on average pass. */
const contentPerFraming = 8;

/** Makes the parser read from the events of `socket`. Call it before node:http sees the connection. */
export function readByEvents(socket: Socket): void {
  // Otherwise Deno's parser reads the connection directly. Node stops doing that when a listener is added.
  const { _handle: handle } = socket as unknown as {
    readonly _handle: { _consumed?: boolean } | null;
  };
  if (handle) handle._consumed = true;
}

/** Requests that a client may send before it receives the responses. */
const pipelinedMax = 16;

/** Passes the bytes of one connection to the parser. */
export class ParserFeed {
  readonly #socket: Socket;
  readonly #parse: (bytes: Uint8Array) => void;
  /** The request whose body is being received. */
  #incoming: IncomingMessage | undefined;
  /** Bytes received since that request began, and how many of its body were read. */
  #bytes = 0;
  #bodyBytes = 0;
  #isDropping = false;
  /** Requests without a complete response; `#sent` settles when the last response was sent. */
  #unanswered = 0;
  #sent = Promise.resolve();

  /** Replaces the parser as the listener of `socket`. */
  constructor(socket: Socket) {
    this.#socket = socket;
    const [parse] = socket.listeners("data");
    this.#parse = parse as (bytes: Uint8Array) => void;
    socket.off("data", this.#parse);
    socket.on("data", (bytes) => this.#take(bytes));
    addBackPressure(socket);
  }

  /**
   * Starts a request that the parser has found. Resolves when the responses to earlier requests were sent: together,
   * they could need any amount of memory.
   */
  begin(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    this.#incoming = incoming;
    this.#bytes = 0;
    this.#bodyBytes = 0;
    if (++this.#unanswered > pipelinedMax) this.#socket.destroy();
    const before = this.#sent;
    this.#sent = new Promise((resolve) => {
      outgoing.once("close", () => {
        this.#unanswered--;
        resolve();
      });
    });
    return before;
  }

  /** Counts `bytes` of the body as read. */
  read(bytes: number): void {
    this.#bodyBytes += bytes;
  }

  /** Reads and drops the rest of the connection's input. */
  drop(): void {
    this.#isDropping = true;
    this.#incoming?.resume();
    this.#socket.resume();
  }

  #take(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at += sliceBytes) {
      if (this.#isDropping || this.#socket.destroyed) return;
      const slice = bytes.subarray(at, at + sliceBytes);
      this.#parse(slice);
      this.#bytes += slice.length;
      if (this.#isMostlyFraming()) this.#socket.destroy();
    }
  }

  #isMostlyFraming(): boolean {
    if (!this.#incoming) return false;
    const content = this.#bodyBytes + this.#incoming.readableLength;
    const framing = this.#bytes - content;
    return framing > framingBytesMin + content / contentPerFraming;
  }
}
