/**
 * The error of everything that concerns actors.
 *
 * @module
 */
import type { Term } from "../wire/etf/mod.ts";
import type { RunErrorCode } from "../protocol/log_runs.ts";
import { acceptCopies } from "../otp/copies.ts";

/** Why something could not be done with an actor. */
export type ActorErrorCode =
  /** No such actor. */
  | "noproc"
  /** Its node can't be reached. */
  | "noconnection"
  | "timeout"
  /** It ended before it answered. */
  | "exit"
  /** Too much waits for it already. */
  | "busy"
  /** It ignores this event in its current state. */
  | "unhandled"
  /** A durable actor failed too often and waits for `retry()`. */
  | "parked"
  /** The name belongs to another actor. */
  | "taken"
  | "badname"
  /** Several actors have the name. */
  | "ambiguous"
  /** A remote function failed. */
  | "badrpc"
  /** The node was stopped. */
  | "stopped"
  /** A loop with `untilEnd` can't reach the end of work that has succeeded. */
  | RunErrorCode;

/** Something could not be done with an actor. */
export class ActorError extends Error {
  override readonly name = "ActorError";
  readonly code: ActorErrorCode;
  /** What an Erlang process ended with, or why a remote function failed. */
  readonly reason: Term | undefined;

  constructor(
    message: string,
    code: ActorErrorCode,
    reason?: Term,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.code = code;
    this.reason = reason;
  }

  static {
    acceptCopies(this, "ActorError");
  }
}
