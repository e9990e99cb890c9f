/**
 * The error for an ask whose event waited at a child machine when that ended.
 *
 * @module
 */
import type { Postponed } from "../otp/postponed_events.ts";
import { snapshotOf } from "../otp/system.ts";
import { ActorError } from "./actor_error.ts";
import { hostError } from "./host_error.ts";

/** Undefined if the actor itself has ended. Otherwise the usual errors would blame an actor that still runs. */
export function childEndError(
  { event, machine, queue: { root } }: Postponed,
): Error | undefined {
  const { status, error } = snapshotOf(machine as never)!;
  const isRunning = snapshotOf(root as never)!.status === "active";
  if (!isRunning || status === "active") return undefined;
  const ending = status === "error" ? `crashed: ${error}` : "ended";
  const message =
    `The child ${machine.id} of ${root.id} had postponed "${event.type}", and has ${ending}`;
  return hostError(new ActorError(message, "exit"));
}
