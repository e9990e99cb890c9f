/**
 * Tells the server's owner what clients don't see.
 *
 * @module
 */
import { ActorError } from "../api/actor_error.ts";
import type { EventStream } from "../api/event_stream.ts";
import type { NodeEvent } from "../api/events.ts";
import { listenerErrors } from "../api/listener_failed.ts";
import type { Clock } from "../ports/world.ts";
import { framesOf } from "../protocol/general/reason.ts";
import type { ServeOptions } from "./types.ts";
import { whenClosed } from "./when_closed.ts";

type OnError = NonNullable<ServeOptions<never>["onError"]>;

export type During = NonNullable<Parameters<OnError>[1]>;

/** Never throws. */
export type Report = (error: unknown, during: During) => void;

/** Any page can cause these errors, so they get a small share of the log, apart from the others. */
export class RefusedOrigin extends Error {}

const originLimits = {
  pauseMs: 60_000,
  reasonsMax: 4,
  name: "refused origins",
};

/** Passes errors to `onError`, or else to the node's events. */
export function reporter(
  events: EventStream<NodeEvent>,
  closed: Promise<unknown>,
  clock: Clock,
  onError: OnError | undefined,
): Report {
  const limited = (limits?: typeof originLimits): (error: Error) => void => {
    return listenerErrors(
      () => clock.nowMs(),
      (failed, error) =>
        events.publish({
          atMs: clock.wallMs(),
          ...failed,
          source: "serve",
          stack: framesOf(thrownIn((error as Error | undefined)?.cause)),
        }),
      {
        ...limits,
        later(report, ms): void {
          const timer = clock.setTimeout(() => {
            unwait();
            report();
          }, ms);
          const unwait = whenClosed(closed, () => clock.clearTimeout(timer));
        },
      },
    );
  };
  const origins = limited(originLimits), others = limited();
  const publish: Report = (cause, { operation = "request", actor }) =>
    (cause instanceof RefusedOrigin ? origins : others)(
      new Error(actor ? `${operation} ${actor}` : operation, { cause }),
    );
  if (!onError) return publish;
  return (error, during) => {
    // `onError` may throw or reject too.
    Promise.try(onError, error, during).catch((own) => {
      publish(error, during);
      publish(own, { operation: "onError" });
    });
  };
}

/** Warns once for each cause. A cause must contain nothing that a client chooses, since all are remembered. */
export type Warn = (cause: string, message: string) => void;

export function warner(events: EventStream<NodeEvent>, clock: Clock): Warn {
  const causes = new Set<string>();
  return (cause, message) => {
    if (causes.has(cause)) return;
    causes.add(cause);
    events.publish({ type: "serve_warning", atMs: clock.wallMs(), message });
  };
}

/** The stack of an `ActorError` has only Rookery's frames. That of its cause says where the actor has crashed. */
function thrownIn(error: unknown): unknown {
  return error instanceof ActorError && error.cause instanceof Error
    ? error.cause
    : error;
}

/** The name of the actor in a request's body, which may have any form. */
export function actorIn(body: unknown): string | undefined {
  const { type, key } = Object(body);
  if (typeof type !== "string") return undefined;
  return typeof key === "string" ? `${type}/${key}` : type;
}
