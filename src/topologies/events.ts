/**
 * Converts the events that a topology's actors emit into public events of the node.
 *
 * @module
 */
import type { BeaconNotification } from "../../actors/topology/beacon.ts";
import type { PeersNotification } from "../../actors/topology/peers.ts";
import type { SocketNotification } from "../../actors/socket.ts";
import type { NodeNotification } from "../api/events.ts";
import { adviceFor, causeOf } from "../protocol/advice.ts";

export type Emitted =
  | BeaconNotification
  | PeersNotification
  | SocketNotification;

/** Converts `peer.alive` of a topology's actor into `peer_alive`, and adds the topology and any advice. */
export function publicEvent(
  emitted: Emitted,
  topology: string,
): NodeNotification {
  const { type: inner, ...rest } = emitted;
  const type = inner.replace(".", "_");
  const isAdvised = emitted.type === "socket.refused" ||
    emitted.type === "announcement.refused";
  const advice = isAdvised && !("advice" in rest)
    ? { advice: adviceFor(emitted.reason) }
    : {};
  return { type, topology, ...rest, ...advice } as NodeNotification;
}

/** The event for a refusal of the socket `loopback`. */
export function loopbackWarning(
  refusal: Extract<Emitted, { type: "socket.refused" }>,
): NodeNotification {
  return {
    type: "distribution_warning",
    reason: "loopback_refused",
    message:
      `nodes on this computer can't find each other on the loopback interface: ${
        refusal.advice ?? causeOf(refusal.reason, refusal.message)
      }. With --announce, they use the network`,
  };
}
