/**
 * Actions that viewers can perform on actors, if the host allows them.
 *
 * @module
 */
import {
  type AnyRef,
  crash,
  familyOf,
  isRunning,
  isSupervised,
  kindOf,
  lifecycle,
  parentOf,
  pathOf,
  sessionIdOf,
} from "../../otp/mod.ts";
import { restartByHand } from "../../otp/children.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import type {
  ActionOutcome,
  ActorAction,
  EventSchema,
  SentEvent,
} from "./source.ts";
import type { ViewerRequest } from "./viewer_request.ts";

/** The allowed actions; none by default. */
export interface ActorActions {
  /** Allows restarting supervised actors. */
  readonly restart?: boolean;
  /** Allows crashing actors below a supervisor or in a pool. */
  readonly crash?: boolean;
  /** Whether the actor at a path accepts events. */
  readonly send?: (path: string) => boolean;
  /** Turns debug events on or off for the topology that the actor at this path belongs to. */
  readonly debug?: (path: string) => ActionOutcome;
}

/** Performs a restart or crash, now or later. Returns false if the actor has ended. */
export type Stop = (ref: AnyRef, perform: () => boolean) => boolean;

/** Thrown in an actor that a viewer crashes. */
export class RequestedCrash extends Error {
  override readonly name = "RequestedCrash";
}

/** Performs an action on an actor below `root`. */
export function actOn(
  root: AnyRef,
  asked: ActorAction,
  allow: ActorActions,
  schemaOf?: (ref: AnyRef) => EventSchema,
  request?: ViewerRequest,
  stop: Stop = (_, perform) => perform(),
): ActionOutcome {
  const { action, id } = asked;
  if (!allow[action]) {
    return action === "debug"
      ? refused("unsupported", "This program has no debug events")
      : refused(
        "forbidden",
        `This program doesn't allow viewers to ${verbs[action]} actors`,
      );
  }
  const ref = actorOf(root, id);
  if (!ref) return refused("missing", "This actor doesn't exist any more");
  switch (asked.action) {
    case "send":
      return send(ref, asked.event, allow.send!, schemaOf?.(ref), request);
    case "restart":
      return restart(ref, stop);
    case "crash":
      return crashed(ref, stop);
    case "debug":
      return allow.debug!(pathOf(ref));
  }
}

const verbs = {
  restart: "restart",
  crash: "crash",
  send: "send events to",
} as const;

function send(
  ref: AnyRef,
  event: SentEvent,
  isAllowed: (path: string) => boolean,
  schema: EventSchema | undefined,
  request: ViewerRequest | undefined,
): ActionOutcome {
  if (!isAllowed(pathOf(ref))) {
    return refused("unsupported", "Only actors of the program accept events");
  }
  if (!isRunning(ref)) {
    return refused("missing", "This actor has ended already");
  }
  try {
    event = schema?.accept(event) ?? event;
  } catch (error) {
    return refused("unsupported", reasonOf(error));
  }
  const { type } = event;
  lifecycle(ref).record(
    { path: pathOf(ref), type: "event_sent", event: type },
    ref,
  );
  if (request) request.send(ref, event);
  else ref.send(event);
  return { ok: true };
}

function restart(ref: AnyRef, stop: Stop): ActionOutcome {
  const parent = parentOf(ref);
  if (!parent || !isSupervised(ref)) {
    return refused("unsupervised", "This actor has no supervisor");
  }
  return stop(ref, () => restartByHand(parent, ref.id))
    ? { ok: true }
    : refused("missing", "This actor doesn't exist any more");
}

function crashed(ref: AnyRef, stop: Stop): ActionOutcome {
  if (!isJudged(ref)) {
    return refused(
      "unsupervised",
      "This actor has no supervisor that could handle the crash",
    );
  }
  const error = new RequestedCrash(
    `A viewer of the inspector crashed ${pathOf(ref)}`,
  );
  return stop(ref, () => crash(ref, error))
    ? { ok: true }
    : refused("missing", "This actor has ended already");
}

/** Whether a supervisor or pool above it would handle a crash. Otherwise the crash would end the program. */
function isJudged(ref: AnyRef): boolean {
  const parent = parentOf(ref);
  if (!parent) return false;
  const kind = kindOf(parent);
  return kind === "supervisor" || kind === "pool" || isJudged(parent);
}

/** The actor with this session id. */
export function actorOf(ref: AnyRef, id: string): AnyRef | undefined {
  if (sessionIdOf(ref) === id) return ref;
  for (const child of familyOf(ref)) {
    const below = actorOf(child, id);
    if (below) return below;
  }
  return undefined;
}

function refused(
  code: Extract<ActionOutcome, { ok: false }>["code"],
  reason: string,
): ActionOutcome {
  return { ok: false, code, reason };
}
