/**
 * Tells apart the errors that a run meets: those of faults, failed assertions, and refusals by actors.
 *
 * @module
 */
import { ActorError } from "../api/actor_error.ts";
import { textIn, triggerOf } from "../xstate/triggers.ts";
import {
  Interrupted,
  isMachineError,
  NotCreated,
} from "../processes/typed/request_errors.ts";
import { chainOf } from "../protocol/general/reason.ts";

/** The error that a caller gets from a fault. */
export class SimulatedFault extends Error {
  override readonly name = "SimulatedFault";
}

/** The codes of an `ActorError` that leave the caller without the actor's answer. */
const unanswered = ["timeout", "noconnection", "noproc", "stopped", "busy"];

/** Whether an assertion has caused the error. Bun's and Jest's `expect` throw a plain `Error`, whose text may begin with a colour. */
export function isAssertion(error: unknown): boolean {
  return chainOf(triggerOf(error)?.original ?? error).some((cause) =>
    Object(cause).name === "AssertionError" ||
    /^\S*expect\(/.test(textIn(cause, "message"))
  );
}

/** Whether an actor has received the request and declined it. An actor that only passes on a fault's error hasn't. */
export function isRefusal(error: unknown): boolean {
  const chain = chainOf(error);
  return !chain.some(isUnanswered) && chain.some(isAnswer);
}

/** Goes by names and codes, since an error from another node has lost its class. */
function isUnanswered(error: unknown): boolean {
  const { name, code } = Object(error);
  if (name === "SimulatedFault") return true;
  return name === "ActorError" && unanswered.includes(code) &&
    !(error instanceof NotCreated);
}

function isAnswer(error: unknown): boolean {
  if (isMachineError(error)) return true;
  if (!(error instanceof ActorError)) return false;
  // An interrupted request has a cause if the machine threw, and none if the actor was stopped or has moved.
  if (error instanceof Interrupted) return error.cause !== undefined;
  return error.code !== "ambiguous";
}
