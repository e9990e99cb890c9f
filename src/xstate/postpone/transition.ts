/**
 * The transition `postpone`, and the question whether a state would select it. Browsers import this file with their machines,
 * so it must stay small.
 *
 * @module
 */
import { perProcess } from "../per_process.ts";

/** The members of an XState transition that `postpone` depends on. */
export interface Transition {
  readonly eventType?: string;
  readonly guard?: unknown;
  readonly target?: readonly unknown[] | undefined;
  readonly actions: readonly unknown[];
}

export interface Postpone {
  readonly guard: () => boolean;
  readonly actions: () => void;
}

// The marks for pure calls let a bundler leave this out of a page that uses only the client.
const shared = /* @__PURE__ */ perProcess("postpone", {
  /** The guard passes only while this is set. So a step, and plain XState, behave as if the transition weren't there. */
  isAsking: false,
  guard: function canWait(): boolean {
    return shared.isAsking;
  },
  action: function postpone(): void {},
});

export const postponeTransition: Postpone = /* @__PURE__ */ newTransition();

function newTransition(): Postpone {
  return Object.freeze({ guard: shared.guard, actions: shared.action });
}

/** Runs `ask` such that `postpone` counts as a transition. */
export function withPostpone<Result>(ask: () => Result): Result {
  const outer = shared.isAsking;
  shared.isAsking = true;
  try {
    return ask();
  } finally {
    shared.isAsking = outer;
  }
}

export function isAsking(): boolean {
  return shared.isAsking;
}

/** Whether a transition was made from `postpone`. A program may have replaced its guard, or by mistake its actions. */
export function isPostpone({ guard, actions }: Transition): boolean {
  return guard === shared.guard || actions.includes(shared.action);
}
