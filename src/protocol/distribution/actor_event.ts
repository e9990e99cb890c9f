/**
 * Events that an actor receives from processes on any node.
 *
 * @module
 */
import type { Encodable, Pid, Reference, Term } from "../../wire/etf/mod.ts";

/** The events that an actor from `node.erlang.spawn` receives from other processes. The actor's logic can ignore any of them. */
export type ActorEvent =
  | ActorCall
  | ActorCast
  | ActorInfo
  | ActorDown
  | ActorExited;

/** A request that expects a reply, sent by `GenServer.call/2` or the `call` method of a handle. */
export interface ActorCall {
  readonly type: "call";
  readonly request: Term;
  /** The caller. */
  readonly from: Pid;
  /**
   * Sends `answer` to the caller. You can call this function later, or not at all. Calls after the first are ignored. A
   * late answer may arrive after the caller has timed out.
   *
   * @throws {TypeError} If the reply contains a value that can't be encoded as an Erlang term.
   * @throws {RangeError} If the reply contains an unsafe integer or a string with invalid Unicode, or is nested too
   * deeply.
   */
  readonly reply: (answer: Encodable) => void;
}

/** A request without a reply, sent by `GenServer.cast/2` or the `cast` method of a handle. */
export interface ActorCast {
  readonly type: "cast";
  readonly request: Term;
}

/** A plain message that is neither a call nor a cast, sent by Erlang's `send/2` or the `send` method of a handle. */
export interface ActorInfo {
  readonly type: "info";
  readonly message: Term;
}

/** A monitored process has ended. */
export interface ActorDown {
  readonly type: "down";
  /** The value that `monitor` returned. */
  readonly reference: Reference;
  /** The monitored process: a pid or a name. */
  readonly process: Pid | string;
  /** The name of the monitored process's node. */
  readonly node: string;
  /**
   * Why the monitored process ended. The reason is `noproc` if the process didn't exist, and `noconnection` if its node is
   * unreachable.
   */
  readonly reason: Term;
}

/** A linked process has ended, or a process sent an exit signal. Only actors spawned with `trapExit` receive this event. */
export interface ActorExited {
  readonly type: "exit";
  readonly from: Pid;
  readonly reason: Term;
}
