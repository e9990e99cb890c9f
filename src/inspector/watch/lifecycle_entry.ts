/**
 * Converts lifecycle events to what viewers receive.
 *
 * @module
 */
import { reachesOnError } from "../../otp/handled_errors.ts";
import {
  type AnyRef,
  kindOf,
  type Lifecycle,
  type LifecycleEvent,
} from "../../otp/mod.ts";
import { causesOf } from "../../protocol/general/reason.ts";
import type { ActorRow, LifecycleEntry } from "./frame.ts";

const handled = new WeakSet<LifecycleEvent>();

/** Notes whether an event is a rejection for an `onError`. Call it at once, while the machine is still in that state. */
export function noteIfHandled(event: LifecycleEvent, ref: AnyRef): void {
  if (event.type !== "crashed" || kindOf(ref) !== "promise") return;
  if (reachesOnError(ref, event.error)) handled.add(event);
}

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
    ...(handled.has(event) && { isHandled: true }),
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
