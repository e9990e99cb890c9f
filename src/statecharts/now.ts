/**
 * The time for machines, which tests can simulate.
 *
 * @module
 */
import { Attached } from "../xstate/attached.ts";
import { perProcess } from "../xstate/per_process.ts";

interface WallClock {
  wallMs(): number;
}

/** By the system of a durable actor. */
export const clocks: Attached<WallClock> = new Attached("clock");

const current = perProcess<{ clock?: WallClock | undefined }>("now", {});

/** Sets the clock for `now()`, and returns the one before. */
export function useClock(clock: WallClock | undefined): WallClock | undefined {
  const before = current.clock;
  current.clock = clock;
  return before;
}

export function onClock<Result>(clock: WallClock, run: () => Result): Result {
  const outer = useClock(clock);
  try {
    return run();
  } finally {
    useClock(outer);
  }
}

/**
 * Returns the node's current time, in ms since the Unix epoch. Unlike `Date.now()`, it follows a test's simulated clock.
 *
 * In the guards, actions and delays of a durable actor, call `now()` without an argument. In invoked work, after an
 * `await`, and in spawned actors, pass `self`. Outside a node, `now` returns the system's time.
 */
export function now(self?: { readonly system: object }): number {
  const system: { _clock?: Partial<WallClock> } | undefined = self?.system;
  const clock = system ? clocks.get(system) ?? system._clock : current.clock;
  return Math.floor(clock?.wallMs?.() ?? Date.now());
}
