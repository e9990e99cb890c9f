/**
 * Converts lifecycle events to what viewers receive.
 *
 * @module
 */
import type { Lifecycle, LifecycleEvent } from "../../otp/mod.ts";
import { causesOf } from "../../protocol/general/reason.ts";
import type { ActorRow, LifecycleEntry } from "./frame.ts";

export function entryOf(event: LifecycleEvent): LifecycleEntry {
  const { sequence, path, type } = event;
  return {
    sequence,
    atMs: Math.round(event.atMs),
    path,
    type,
    ...(event.type === "event_sent" && { event: event.event }),
    ...("siblings" in event && { siblings: event.siblings }),
    ...("error" in event && { causes: causesOf(event.error) }),
  };
}

/** Restarts and last crash of the actor at a path. */
export function troubleOf(
  lifecycle: Lifecycle,
  path: string,
): Pick<ActorRow, "restarts" | "crash"> {
  const { restarts, lastCrash } = lifecycle.troubleOf(path);
  if (!lastCrash) return { restarts };
  const atMs = Math.round(lastCrash.atMs);
  return { restarts, crash: { atMs, causes: causesOf(lastCrash.error) } };
}
