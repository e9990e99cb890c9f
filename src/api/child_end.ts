/**
 * The error for an ask whose event waited at a child machine when that ended.
 *
 * @module
 */
import type { Postponed } from "../otp/postponed_events.ts";
import { ActorError } from "./actor_error.ts";
import { hostError } from "./host_error.ts";

/** Undefined if the actor itself has ended. Otherwise the usual errors would blame an actor that still runs. */
export function childEndError(
  { event, machine, queue: { root } }: Postponed,
): Error | undefined {
  const { status, error } = machine._snapshot;
  if (root._snapshot.status !== "active" || status === "active") return;
  const ending = status === "error" ? `crashed: ${error}` : "ended";
  const message =
    `The child ${machine.id} of ${root.id} had postponed "${event.type}", and has ${ending}`;
  return hostError(new ActorError(message, "exit"));
}
