/**
 * One end of a simulated TCP connection.
 *
 * Everything happens in separate events of the virtual clock.
 *
 * @module
 */

import {
  type Clock,
  type Endpoint,
  type IncomingConnection,
  type Random,
  TCP_CLOSING_MS_MAX,
  TCP_WAITING_BYTES_HIGH,
  TCP_WAITING_BYTES_LOW,
  type TcpAcceptedHandlers,
  type TcpFailure,
  type TcpFailureCode,
  type TcpSocket,
} from "../ports/world.ts";
import { Incoming } from "./tcp_incoming.ts";
import { Outgoing } from "./tcp_outgoing.ts";
import type { Content } from "./tcp_segment.ts";

export interface EndHost {
  readonly clock: Clock;
  /** Sends a segment to the other end. It may be lost. */
  transmit(content: Content, end: SimTcpSocket): void;
  /** Removes the end, which no longer answers. */
  forget(end: SimTcpSocket): void;
}

/** The end at the client or at the server. */
export class SimTcpSocket implements TcpSocket {
  readonly #host: EndHost;
  readonly #incoming = new Incoming();
  readonly #outgoing: Outgoing;
  #handlers: TcpAcceptedHandlers | undefined;
  /** Reports the open connection to the owner; undefined afterwards. */
  #opened: (() => void) | undefined;
  /** Its admission as an incoming connection; undefined for outgoing ones. */
  place: IncomingConnection | undefined;
  /** Both are undefined until it connects. */
  local: Endpoint | undefined;
  remote: Endpoint | undefined;
  /** Whether the owner has closed it, or knows that it has ended. */
  #isOver = false;
  #isGone = false;
  #isFull = false;
  #isPaused = false;
  #peerEnded = false;
  #lingered = false;
  #pumpIsDue = false;
  #closingTimer: unknown;

  /** @param random Determines how the bytes are split. */
  constructor(host: EndHost, random: Random, opened: () => void) {
    this.#host = host;
    this.#opened = opened;
    this.#outgoing = new Outgoing({
      clock: host.clock,
      random,
      transmit: (portion) => host.transmit(portion, this),
      gaveUp: () => this.#lost("timed_out"),
    });
  }

  /** Sets the owner's handlers. Undefined refuses the connection. */
  set handlers(handlers: TcpAcceptedHandlers | undefined) {
    if (this.#isOver) return;
    if (handlers) this.#handlers = handlers;
    else this.close();
  }

  /** Whether it has an owner that hasn't closed it. */
  get isHeld(): boolean {
    return this.#handlers !== undefined;
  }

  /** Whether it is still in use or has bytes to send. */
  get isWanted(): boolean {
    return !this.#isGone;
  }

  get waitingBytes(): number {
    return this.#outgoing.waitingBytes;
  }

  /** Starts the handshake, at either end. */
  connect(local: Endpoint, remote: Endpoint): void {
    this.local = local;
    this.remote = remote;
    this.#outgoing.open();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isOver) return true;
    this.#outgoing.push(bytes);
    if (!this.#pumpIsDue) {
      this.#pumpIsDue = true;
      // In an event of its own, so that bytes written in the same event are sent together.
      this.#later(() => {
        this.#pumpIsDue = false;
        this.#outgoing.pump();
      });
    }
    this.#isFull ||= this.waitingBytes > TCP_WAITING_BYTES_HIGH;
    return !this.#isFull;
  }

  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#handlers = undefined;
    if (this.#opened && this.waitingBytes === 0) return this.#drop();
    this.#outgoing.finish();
    this.#closingTimer = this.#host.clock.setTimeout(
      () => this.#hasLingered(),
      TCP_CLOSING_MS_MAX,
    );
    this.#later(() => this.#read());
  }

  destroy(): void {
    this.#isOver = true;
    this.#handlers = undefined;
    this.#drop();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#later(() => {
      const wasShut = this.#incoming.window === 0;
      this.#read();
      if (wasShut && !this.#isGone) this.#acknowledge();
    });
  }

  prove(): void {
    this.place?.prove();
  }

  /** Closes the connection to make room for others. */
  evict(): void {
    const handlers = this.#handlers;
    this.destroy();
    const message = "Closed to make room for others: evicted (simulated)";
    handlers?.closed({ during: "read", code: "evicted", message });
  }

  /** Closes the connection and reports the failure to its owner. */
  fail(during: TcpFailure["during"], code: TcpFailureCode, why: string): void {
    if (this.#isGone) return;
    const handlers = this.#handlers;
    this.#isOver = true;
    this.#handlers = undefined;
    this.#forget();
    handlers?.closed({ during, code, message: `${why}: ${code} (simulated)` });
  }

  /** Receives a segment from the other end. */
  receive(content: Content): void {
    if (content.what === "reset") return this.#lost("reset");
    if (content.what === "acknowledgement") {
      this.#outgoing.acknowledge(content.expected, content.window);
      this.#open();
      this.#notifyDrained();
    } else {
      this.#incoming.take(content);
      this.#open();
      this.#read();
      if (!this.#isGone) this.#acknowledge();
    }
    this.#forgetWhenDone();
  }

  #open(): void {
    if (!this.#opened || !this.#outgoing.isOpen || !this.#incoming.isOpen) {
      return;
    }
    const opened = this.#opened;
    this.#opened = undefined;
    if (!this.#isOver) opened();
    this.#read();
  }

  /** Passes received bytes to the owner, until it pauses. Drops them after the connection was closed. */
  #read(): void {
    while (!this.#opened && (!this.#isPaused || this.#isOver)) {
      const portion = this.#incoming.read();
      if (!portion) return;
      if (portion.what === "bytes") this.#handlers?.received(portion.bytes);
      if (portion.what === "end") this.#ended();
    }
  }

  #ended(): void {
    this.#peerEnded = true;
    const handlers = this.#handlers;
    this.close();
    handlers?.closed();
  }

  #lost(code: "reset" | "timed_out"): void {
    const { address, port } = this.remote!;
    const whom = `${address}:${port}`;
    if (!this.#opened) this.fail("read", code, `Cannot read from ${whom}`);
    else {
      const why = code === "reset" ? "refused" : code;
      this.fail("connect", why, `Cannot connect to ${whom}`);
    }
  }

  #acknowledge(): void {
    const { expected, window } = this.#incoming;
    const what = "acknowledgement";
    this.#host.transmit({ what, expected, window }, this);
  }

  #notifyDrained(): void {
    if (!this.#isFull || this.waitingBytes >= TCP_WAITING_BYTES_LOW) return;
    this.#isFull = false;
    this.#handlers?.drained();
  }

  /** Ends the wait for buffered bytes. The system delivers those already sent without the owner. */
  #hasLingered(): void {
    if (this.waitingBytes > 0 || this.#opened) return this.#drop();
    this.#lingered = true;
    this.#forgetWhenDone();
  }

  #forgetWhenDone(): void {
    const isDone = this.#outgoing.isDone && (this.#peerEnded || this.#lingered);
    if (isDone) this.#forget();
  }

  #drop(): void {
    if (this.#isGone) return;
    if (this.remote) this.#host.transmit({ what: "reset" }, this);
    this.#forget();
  }

  #forget(): void {
    this.#isGone = true;
    this.place?.release();
    this.#outgoing.stop();
    this.#host.clock.clearTimeout(this.#closingTimer);
    this.#host.forget(this);
  }

  #later(happens: () => void): void {
    this.#host.clock.setTimeout(() => {
      if (!this.#isGone) happens();
    }, 0);
  }
}
