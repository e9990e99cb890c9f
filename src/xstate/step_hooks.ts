/**
 * What steps do for requests, postponed events and plans. Only a node has those, so `rookery/otp` doesn't load their code.
 * Each module sets its hook when it is loaded.
 *
 * @module
 */
import type { AnyEvent, Ref } from "./private_types.ts";

interface StepHooks {
  /** These two are set by `requests.ts`. */
  passReply?: (given: unknown, logic?: object) => boolean | undefined;
  resumeReply?: (event: unknown, child: object) => (() => void) | undefined;
  /** Set by `dropped_replies.ts`. */
  reviewEnd?: (child: Ref, event: unknown) => void;
  /** Set by `refusals.ts`. */
  watchRefusals?: (ref: Ref) => void;
  /** Set by `postpone/queue.ts`. */
  holdRaised?: (machine: never, snapshot: never, event: never) => void;
  /** These two are set by `unhandled_timers.ts`. */
  expectOwnEvent?: (target: Ref, event: AnyEvent) => void;
  reportUnhandled?: (ref: Ref, event: AnyEvent) => void;
  /** Set by `plans/mod.ts`. */
  planSteps?: (machine: object) => void;
}

/** Holds the postponed events of an actor on its system. */
export const QUEUE: unique symbol = Symbol.for("rookery.postponed");

export const hooks: StepHooks = {};
