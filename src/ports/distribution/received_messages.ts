/**
 * The messages between actors in one frame, which are delivered one at a time so that the node can pause between them.
 *
 * @module
 */
import { hasMarks } from "../../wire/values/decode.ts";
import type { ActorMessaging } from "./peer_socket_types.ts";

export class ReceivedMessages {
  readonly #messaging: ActorMessaging;
  readonly #node: string;
  readonly #messages: readonly (readonly unknown[])[];
  readonly #isMarked: boolean;
  #next = 0;
  /** Delivers the current message to its next recipient. */
  #continue: (() => boolean) | void = undefined;

  /** Returns undefined if `json` is not an array. */
  static parse(
    messaging: ActorMessaging,
    node: string,
    json: string,
  ): ReceivedMessages | undefined {
    try {
      const messages: unknown = JSON.parse(json);
      if (!Array.isArray(messages)) return undefined;
      return new ReceivedMessages(messaging, node, messages, hasMarks(json));
    } catch {
      return undefined;
    }
  }

  private constructor(
    messaging: ActorMessaging,
    node: string,
    messages: readonly (readonly unknown[])[],
    isMarked: boolean,
  ) {
    this.#messaging = messaging;
    this.#node = node;
    this.#messages = messages;
    this.#isMarked = isMarked;
  }

  get isDone(): boolean {
    return !this.#continue && this.#next === this.#messages.length;
  }

  /** Delivers a message to one actor, unless all are delivered. Returns false if the message is invalid. */
  deliverNext(): boolean {
    try {
      if (this.#continue) {
        if (!this.#continue()) this.#continue = undefined;
      } else if (!this.isDone) {
        const message = this.#messages[this.#next++]!;
        this.#continue = this.#messaging.receive(
          this.#node,
          message,
          this.#isMarked,
        );
      }
      return true;
    } catch {
      return false;
    }
  }
}
