/**
 * Tells the server's owner what clients don't see.
 *
 * @module
 */
import type { EventStream } from "../api/event_stream.ts";
import type { NodeEvent } from "../api/events.ts";
import { listenerErrors } from "../api/listener_failed.ts";
import type { Clock } from "../ports/world.ts";
import { framesOf } from "../protocol/reason.ts";
import type { ServeOptions } from "./types.ts";

type OnError = NonNullable<ServeOptions<never>["onError"]>;

export type During = NonNullable<Parameters<OnError>[1]>;

/** Never throws. */
export type Report = (error: unknown, during: During) => void;

/** Passes errors to `onError`, or else to the node's events. */
export function reporter(
  events: EventStream<NodeEvent>,
  clock: Clock,
  onError: OnError | undefined,
): Report {
  const limited = listenerErrors(
    () => clock.nowMs(),
    (failed, error) =>
      events.publish({
        atMs: clock.wallMs(),
        ...failed,
        source: "serve",
        stack: framesOf((error as Error).cause),
      }),
  );
  const publish: Report = (cause, { operation = "request", actor }) =>
    limited(new Error(actor ? `${operation} ${actor}` : operation, { cause }));
  if (!onError) return publish;
  return (error, during) => {
    // `onError` may throw or reject too.
    new Promise((resolve) => resolve(onError(error, during))).catch((own) => {
      publish(error, during);
      publish(own, { operation: "onError" });
    });
  };
}

/** The name of the actor in a request's body, which may have any form. */
export function actorIn(body: unknown): string | undefined {
  const { type, key } = Object(body);
  if (typeof type !== "string") return undefined;
  return typeof key === "string" ? `${type}/${key}` : type;
}
