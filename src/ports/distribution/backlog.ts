/**
 * What a connection has received and not handled yet, because the turn was used up (see `delivery_turns.ts`).
 *
 * Everything stays in order, including the end of the connection. If the backlog grows large, the socket stops reading,
 * so that TCP slows the sender down and its `send` returns false.
 *
 * @module
 */
import type { DeliveryTurns } from "./delivery_turns.ts";
import type { Clock, TcpSocket } from "../world.ts";
import type { PeerSocketTraffic } from "./peer_socket_types.ts";

/** Unread bytes at which the socket stops reading. */
export const backlogBytesMax = 262_144;

/** A connection that has been behind for so long is late, in ms. */
const lateMs = 40;

/** The connection to which a backlog belongs. */
interface BacklogParts {
  readonly turns: DeliveryTurns;
  readonly clock: Clock;
  readonly socket: Pick<TcpSocket, "pause" | "resume"> | undefined;
  readonly traffic: PeerSocketTraffic;
  /** Takes the next chunk of the stream. */
  readonly push: (chunk: Uint8Array) => void;
  /** Handles the next message in the chunks taken so far. Returns false if there is none. */
  readonly step: () => boolean;
  /** Delivers a message that `step` has only read. Returns false if there is none. */
  readonly deliver?: () => boolean;
}

export class Backlog implements Disposable {
  /** When the latest chunk arrived that has been taken. */
  arrivedAtMs: number;
  readonly #parts: BacklogParts;
  readonly #chunks: (readonly [chunk: Uint8Array, atMs: number])[] = [];
  #bytes = 0;
  #isPaused = false;
  #caughtUpAtMs = -Infinity;
  #behindSinceMs = 0;
  /** Reports the end of the connection, once everything before it is handled. */
  #end: (() => void) | undefined;

  constructor(parts: BacklogParts) {
    this.#parts = parts;
    this.arrivedAtMs = parts.traffic.receivedAtMs;
    parts.turns.join();
  }

  get isLate(): boolean {
    const { traffic, clock } = this.#parts;
    return traffic.isBehind && clock.nowMs() - this.#behindSinceMs >= lateMs;
  }

  /** Handles a chunk, now or in later turns. Returns whether it has been handled. */
  add(chunk: Uint8Array): boolean {
    const { traffic, push, socket } = this.#parts;
    if (!traffic.isBehind) {
      this.#behindSinceMs = this.arrivedAtMs = traffic.receivedAtMs;
      push(chunk);
      return this.work();
    }
    this.#chunks.push([chunk, traffic.receivedAtMs]);
    this.#bytes += chunk.length;
    if (this.#bytes >= backlogBytesMax) {
      this.#isPaused = true;
      socket?.pause();
    }
    return false;
  }

  /** Handles messages for as long as the turn lasts. Returns whether none is left. */
  work(): boolean {
    const { turns, traffic } = this.#parts;
    traffic.isBehind = !turns.run(this.#step, this.#resume);
    return !traffic.isBehind;
  }

  wasBehind(sinceMs: number): boolean {
    return this.#parts.traffic.isBehind || this.#caughtUpAtMs >= sinceMs;
  }

  /** Calls `end` after the messages that were received. */
  close(end: () => void): void {
    if (this.#parts.traffic.isBehind) this.#end = end;
    else end();
  }

  [Symbol.dispose](): void {
    this.#parts.turns.leave(this.#resume);
  }

  readonly #step = (): boolean => {
    const { step, push, deliver, socket } = this.#parts;
    if (step()) return true;
    if (this.#chunks.length > 0) {
      const [chunk, atMs] = this.#chunks.shift()!;
      this.#bytes -= chunk.length;
      this.arrivedAtMs = atMs;
      push(chunk);
      return true;
    }
    if (!deliver?.()) return false;
    // The connection reads ahead, and has room for more.
    if (this.#isPaused) socket?.resume();
    this.#isPaused = false;
    return true;
  };

  readonly #resume = (): void => {
    const { clock, traffic, socket } = this.#parts;
    if (!this.work()) return;
    if (this.#end) return this.#end();
    // The peer may not have been heard meanwhile.
    traffic.receivedAtMs = this.#caughtUpAtMs = clock.nowMs();
    this.#isPaused = false;
    socket?.resume();
  };
}
