/**
 * What the ports of the distribution report to their machines, and the commands that they take.
 *
 * @module
 */
import type {
  EpmdAnswer,
  EpmdRequest,
  HandshakeFrame,
  OutgoingMessage,
} from "../../wire/distribution/mod.ts";
import type { Endpoint } from "../endpoint.ts";

export type AddressEvent =
  | { readonly type: "address.checked"; readonly isHeld: boolean }
  /** The check failed, for example because DNS did. */
  | { readonly type: "address.undecided"; readonly message: string };

export type ListenerPortEvent =
  | { readonly type: "listener.bound" } & Endpoint
  /** The system refused the port or took it back. */
  | { type: "listener.refused"; reason: string; message: string };

export type EpmdRegistrationEvent =
  /** The node is registered, as long as the connection to EPMD lasts. */
  | { type: "epmd.registered" }
  /** Nothing listens on EPMD's port. */
  | { type: "epmd.absent" }
  /** The registration was refused or has ended. */
  | { type: "epmd.refused"; reason: string };

export type EpmdServerEvent =
  | { type: "epmd.serving" }
  /** The server stopped accepting connections and binds its port again. Registered nodes stay registered. */
  | { type: "epmd.rebinding" }
  /** The port is taken, or listening is not permitted. */
  | { type: "epmd.unserved"; reason: string }
  | { type: "epmd.asked"; client: string; request: EpmdRequest }
  /** A client has disconnected, which ends its registration. */
  | { type: "epmd.left"; client: string }
  /** A program on this host has sent `epmd -kill`. */
  | { type: "epmd.kill"; client: string };

export interface EpmdAnswerCommand {
  readonly type: "epmd.answer";
  readonly client: string;
  /** A connection stays open if its node was registered, and closes after any other answer. */
  readonly answer: EpmdAnswer;
}

/** From the connection's machine and from the `processes` actor. */
export type PeerSocketCommand =
  | { type: "frame.send"; frame: HandshakeFrame }
  /** The handshake with `peer` is done. `flags` are those that both nodes have. */
  | { type: "socket.establish"; peer: string; flags: bigint }
  | { type: "message.send"; message: OutgoingMessage }
  /** Sends a keep-alive. */
  | { type: "tick.send" }
  /** Closes the connection at once and drops what waits. */
  | { type: "socket.close" };

export type PeerSocketEvent =
  /** The other host has accepted the connection to its EPMD. */
  | { type: "socket.asking" }
  /** EPMD knows the other node's port. */
  | { type: "socket.resolved" }
  /** The TCP connection is open. */
  | { type: "socket.opened" }
  /** The expected frame arrived. */
  | { type: "frame.received"; frame: HandshakeFrame }
  /** An unexpected or invalid frame or message arrived. */
  | { type: "frame.refused"; reason: string }
  /** The TCP connection has ended. `advice` has the cause and what to do, if more is known than the reason. */
  | { type: "socket.closed"; reason: string; advice?: string }
  /** Too many bytes are waiting to be sent. */
  | { type: "socket.busy" }
  /** Few enough bytes are waiting again. */
  | { type: "socket.drained" }
  /** A message could not be encoded and was dropped. */
  | { type: "message.unsendable" };
