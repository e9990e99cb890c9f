/**
 * Addresses of processes, the way between them, and common exit reasons.
 *
 * @module
 */
import type { OutgoingMessage } from "../../wire/distribution/message.ts";
import { Atom, type Pid, type Term } from "../../wire/etf/mod.ts";

/** A process, by its pid or by its name on a node. */
export type Address = Pid | NamedProcess;

/** Addresses a process by its registered name and its node. It reaches whichever process has that name at the moment. */
export interface NamedProcess {
  readonly name: string;
  readonly node: string;
}

/** What to do with a message that can't be sent at once. */
export type Urgency =
  /** Drops it if there is no connection, since it only reacts to a message from there. */
  | "answer"
  /** Requests a connection and waits for it. */
  | "signal"
  /** Also waits while the connection is busy. */
  | "request";

/** Delivers messages to processes on any node. */
export interface Route {
  /** Sends a message to a node, which may be this one. Messages to one node with the same urgency stay in order. */
  post(message: OutgoingMessage<Term>, node: string, urgency: Urgency): void;
}

/** Sends a message that reacts to one from the node of `to`. */
export function sendBack(route: Route, to: Pid, message: Term): void {
  route.post({ type: "send", to, message }, to.node, "answer");
}

/** Common exit reasons. */
export const reason = {
  normal: new Atom("normal"),
  /** Stopped by its supervisor. */
  shutdown: new Atom("shutdown"),
  /** The process doesn't exist. */
  noproc: new Atom("noproc"),
  /** Its node is unreachable. */
  noconnection: new Atom("noconnection"),
  /** A limit was reached. */
  systemLimit: new Atom("system_limit"),
  /** Ended by an exit signal that can't be trapped. */
  killed: new Atom("killed"),
  /** There was no reply. */
  timeout: new Atom("timeout"),
} as const;
