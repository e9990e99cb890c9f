/**
 * Types of the `connections` actor.
 *
 * @module
 */
import type { Endpoint } from "../../src/ports/world.ts";
import type { ConnectionStore } from "../../src/protocol/distribution/connection_store.ts";
import type {
  ConnectionNotification,
  ConnectionOutput,
} from "./connection_effects.ts";

export interface ConnectionsInput {
  readonly store: ConnectionStore;
  /** System id of the actor that receives `node.up`, `node.down` and the like. */
  readonly processes: string;
}

export interface ConnectionsContext extends ConnectionsInput {
  /** Refusals since the last report, by reason. Changes in place. */
  readonly refused: Map<string, number>;
  /** Whether a check of the deadlines is scheduled. None is needed without connections. */
  readonly isSweeping: boolean;
}

export type ConnectionsEvent =
  | ConnectionNotification
  /** A topology discovered the node at this address. */
  | { type: "node.discovered"; node: string; address: string }
  /** Another node or a place such as DNS lists the node; `address` is the host in its name. */
  | { type: "node.listed"; node: string; address: string }
  /** A request to connect, once or (`keep`) from now on. */
  | { type: "node.connect"; node: string; keep?: boolean }
  | { type: "node.disconnect"; node: string }
  /** Another node connected. Unless the socket is claimed within this step, it is closed. */
  | { type: "socket.accepted"; socket: unknown } & Endpoint
  /** The listener has refused another node during the TLS handshake. */
  | { type: "socket.refused"; reason: string }
  | { type: "pool.completed"; id: string; output: ConnectionOutput }
  | { type: "pool.lost"; id: string }
  /** The node may be about to start, and should be dialled again soon. */
  | { type: "retry.wanted" | "retry.due"; node: string }
  /** The settings may list other nodes. */
  | { type: "settings.changed" }
  /** Checks all deadlines. */
  | { type: "sweep.due" }
  /** The state may no longer fit the connections. */
  | { type: "overview.changed" };

/** Why the node in such an event should be connected. */
export const foundWishes = {
  "node.discovered": "discovered",
  "node.listed": "listed",
} as const;

export type ConnectionsNotification =
  | {
    readonly type: "node.up";
    readonly node: string;
    readonly hidden: boolean;
    readonly direction: "in" | "out";
    readonly durationMs: number;
  }
  | {
    readonly type: "node.down";
    readonly node: string;
    readonly hidden: boolean;
    readonly reason: string;
  }
  | ConnectFailed
  /** A node is connected at the source of its heartbeats, not at the address in its name. */
  | {
    readonly type: "detour.taken";
    readonly node: string;
    readonly address: string;
  }
  /** Two running nodes have this name. */
  | { readonly type: "name.duplicated"; readonly node: string }
  /**
   * Incoming connections were refused, or failed to prove their name. Reported at most once a second for each reason.
   */
  | {
    readonly type: "connections.refused";
    readonly reason: string;
    readonly count: number;
  };

/** An attempt to connect failed. */
export interface ConnectFailed extends ConnectionOutput {
  readonly type: "connect.failed";
  readonly node: string;
  /** Duration of the attempt, in ms. */
  readonly durationMs: number;
  /** Whether the failure is not worth a report: its reason was reported before, or the node may be about to start. */
  readonly isRepeated: boolean;
}
