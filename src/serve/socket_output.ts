/**
 * What the server writes to a page's WebSocket. Pings between the messages show that the page lives, and how far it has read.
 *
 * @module
 */
import { realRandom } from "../ports/random.ts";
import type { Service } from "./access.ts";
import type { PageSocket } from "./types.ts";

/** Unconfirmed characters after which the page gets a ping, and after which it gets no more updates. */
const PING_CHARS = 16_384, BEHIND_CHARS = 65_536;

export class SocketOutput {
  readonly #socket: PageSocket;
  readonly #service: Service;
  readonly #owner: { end(): void };
  /** The unanswered pings, oldest first, each with the characters that were sent before it. */
  #pings: (readonly [ping: number, sent: number])[] = [];
  /** The ids and texts of the answers that wait for the next message, with commas between them. */
  #held = "";
  #holding: unknown;
  #sent = 0;
  #pinged = 0;
  #confirmed = 0;
  #updatedAtMs = -Infinity;
  /** Until when the next update is expected, since the last two came in quick succession. */
  #flowsUntilMs = -Infinity;
  #isClosed = false;

  /** It ends the owner if the socket fails, or if the page leaves too much unread. */
  constructor(socket: PageSocket, service: Service, owner: { end(): void }) {
    this.#socket = socket;
    this.#service = service;
    this.#owner = owner;
  }

  /** Whether the page has read enough to get further updates. */
  get hasRoom(): boolean {
    return this.#sent - this.#confirmed < BEHIND_CHARS;
  }

  /** Sends an update of the stream with this id. */
  update(id: number, text: string): void {
    this.#noteUpdate();
    this.#flush(
      this.#held ? `[${id},${text},${this.#held}]` : `[${id},${text}]`,
    );
  }

  /** The same for the elements of a `ShortUpdate`. */
  shortUpdate(id: number, elements: string): void {
    if (this.#held) return this.update(id, `[${elements}]`);
    this.#noteUpdate();
    this.#flush(`[0,${elements}]`);
  }

  /** While updates flow, an answer that `mayWait` leaves with the next one. */
  answer(id: number, text: string, mayWait = false): void {
    const { clock, limits: { updateMs } } = this.#service;
    this.#held += this.#held ? `,${id},${text}` : `${id},${text}`;
    if (mayWait && clock.nowMs() < this.#flowsUntilMs) {
      this.#holding ??= clock.setTimeout(() => this.#flush(), 2 * updateMs);
    } else this.#flush();
  }

  write(text: string): void {
    if (this.#isClosed) return;
    this.#sent += text.length;
    try {
      this.#socket.send(text);
    } catch {
      // The page has closed the socket, and the library has yet to report that.
      this.#owner.end();
    }
  }

  /** The number is random, so that only a page that has read this far can answer. */
  ping(): void {
    const ping = Math.floor(realRandom.next() * 1e9);
    this.#pings.push([ping, this.#pinged = this.#sent]);
    this.write(`${ping}`);
  }

  /** Returns whether that is the number of a ping. */
  pong(number: number): boolean {
    const at = this.#pings.findIndex(([ping]) => ping === number);
    if (at < 0) return false;
    this.#confirmed = this.#pings[at]![1];
    this.#pings = this.#pings.slice(at + 1);
    return true;
  }

  close(): void {
    this.#flush();
    this.#isClosed = true;
    try {
      this.#socket.close();
    } catch {
      // It is closed already.
    }
  }

  #noteUpdate(): void {
    const { clock, limits } = this.#service;
    const nowMs = clock.nowMs(), gapMsMax = 2 * limits.updateMs;
    if (nowMs - this.#updatedAtMs < gapMsMax) {
      this.#flowsUntilMs = nowMs + gapMsMax;
    }
    this.#updatedAtMs = nowMs;
  }

  #flush(text = this.#held && `[${this.#held}]`): void {
    const { clock, limits } = this.#service;
    if (this.#holding !== undefined) clock.clearTimeout(this.#holding);
    this.#holding = undefined;
    this.#held = "";
    if (text === "") return;
    if (this.#sent - this.#confirmed > limits.unreadBytes) {
      return this.#owner.end();
    }
    this.write(text);
    if (this.#sent - this.#pinged >= PING_CHARS) this.ping();
  }
}
