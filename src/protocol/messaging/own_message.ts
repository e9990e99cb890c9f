/**
 * A message that a node sends to itself. Most are delivered at once, so it finds out only on demand what a queue needs to know.
 *
 * @module
 */
import type { AskTime } from "../general/load_shedder.ts";
import type { Delay } from "../general/shared_line.ts";
import type { LocalMessage } from "./messaging_host.ts";
import type { Peer } from "./peer.ts";

export class OwnMessage implements LocalMessage {
  readonly #peer: Peer;
  readonly #message: readonly unknown[];
  readonly #isMarked: boolean;

  constructor(peer: Peer, message: readonly unknown[], isMarked: boolean) {
    this.#peer = peer;
    this.#message = message;
    this.#isMarked = isMarked;
  }

  get actor(): string | undefined {
    return this.#peer.actorOf(this.#message);
  }

  get time(): AskTime | undefined {
    const peer = this.#peer, message = this.#message;
    return peer.isAsk(message) ? peer.timeOf(message[1] as number) : undefined;
  }

  deliver(delay?: Delay): void {
    this.#peer.receiveAfter(delay, this.#message, this.#isMarked);
  }
}
