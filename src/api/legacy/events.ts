/**
 * Events and states of peers under the names of the first release.
 *
 * @module
 */
import type { NodeEvent, NodeNotification } from "../events.ts";
import { printable } from "../../protocol/general/reason.ts";

/** A peer was discovered, became silent, or was forgotten. */
export interface PeerChanged
  extends Omit<NodeNotification & { type: "peer_alive" }, "type"> {
  readonly type: "peer_heard" | "peer_silent" | "peer_forgotten";
}

/** A sender exceeded the rate limit of an overlay. */
export interface NeighbourStorms
  extends Omit<NodeNotification & { type: "sender_limited" }, "type"> {
  readonly type: "neighbour_storms";
}

/** An event that a node reports, without the timestamp `atMs`. */
export type NodeNews =
  | Exclude<
    NodeNotification,
    { type: "peer_alive" | "peer_silent" | "peer_forgotten" | "sender_limited" }
  >
  | PeerChanged
  | NeighbourStorms;

/** An event of a node. */
export type EarlierEvent = NodeNews & { readonly atMs: number };

export function earlierEvent(event: NodeEvent): EarlierEvent {
  return {
    ...event,
    type: earlierType(event.type),
    ...("reason" in event && { reason: earlierReason(event.reason) }),
  } as EarlierEvent;
}

/** The same for an event as the command prints it in JSON, with its type in `event`. */
export function earlierFields(
  fields: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const { event, reason } = fields;
  return {
    ...fields,
    event: earlierType(String(event)),
    ...(typeof reason === "string" && { reason: earlierReason(reason) }),
  };
}

/** The same for a line of that JSON. */
export function earlierLine(line: string): string {
  return printable(JSON.stringify(earlierFields(JSON.parse(line))));
}

export function earlierType(type: string): string {
  if (type === "peer_alive") return "peer_heard";
  return type === "sender_limited" ? "neighbour_storms" : type;
}

export function earlierReason(reason: string): string {
  return reason === "probe_lost" ? "unheard" : reason;
}

export function earlierState<State extends string>(
  state: State | "alive",
): State | "heard" {
  return state === "alive" ? "heard" : state;
}
