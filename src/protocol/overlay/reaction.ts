/**
 * The effects of one datagram, which an actor of the overlay performs.
 *
 * @module
 */
import type { Endpoint, Sending } from "../../ports/world.ts";
import type { Envelope } from "../../wire/gossiperl/envelope.ts";
import type { Incoming, Outgoing } from "../../wire/gossiperl/message.ts";
import type { DeliveryPlan } from "./delivery.ts";
import type { MemberNotification } from "./reported_members.ts";
import type { StreamEvent } from "../../wire/gossiperl/batch.ts";

export type { Envelope, Incoming, Outgoing, StreamEvent };

export interface Reaction {
  /** Replies to send. */
  readonly sendings?: readonly Sending<Outgoing>[];
  /** Members that are new or heard from again after a silence. */
  readonly refreshed?: readonly MemberNotification[];
  /** The name of a member that left. */
  readonly left?: string;
  /** An envelope to deliver. */
  readonly delivery?: {
    readonly envelope: StreamEvent;
    readonly plan: DeliveryPlan;
  };
  readonly refused?: ReadonlyMap<string, number>;
}

export const nothing: Reaction = {};

/** A reaction that counts one refusal. */
export function refusedFor(reason: string): Reaction {
  return { refused: new Map([[reason, 1]]) };
}

/** Sends a message to an endpoint, or to the socket's group if `to` is undefined. */
export function sending(value: Outgoing, to?: Endpoint): Sending<Outgoing> {
  return { type: "datagram.send", value, to };
}
