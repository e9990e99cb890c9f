/**
 * Finds the work that crashes its process, among the innocent work that ran beside it.
 *
 * Each revoked lease adds to the crash count of all actors that it held. The higher its count, the later an actor's work
 * starts again, and the fewer others start with it, until the culprit runs alone and is parked.
 *
 * @module
 */
import type { Random } from "../../ports/world.ts";
import { backoffMs } from "../backoff.ts";
import type { Recoveries } from "../format/record.ts";

/** The crash count from which on work is delayed, and the one at which its actor is parked. */
const DELAYED = 3, PARKED = 7;

/** Shortest delay, in ms. A random part makes it up to three times as long. */
const DELAY_MS = 1_500;

/** How long work is on trial after a crash, in ms. If it lasts longer, the next crash counts only so much. */
const TRIAL_MS = 10_000, WEIGHT_AFTER_TRIAL = 0.25;

/** How long work must run until its crashes are forgotten, in ms. */
const HEALTHY_MS = 300_000;

/** Places for work on trial in one replica. */
export const TRIAL_PLACES = 64;

/** Counts a crash. Returns an error if the actor must be parked. */
export function afterCrash(
  before: Recoveries | undefined,
  wallMs: number,
  random: Random,
): Recoveries | Error {
  const count = (before?.count ?? 0) + 1;
  const blame = (before?.blame ?? 0) +
    (before?.hasPassed ? WEIGHT_AFTER_TRIAL : 1);
  if (blame >= PARKED) {
    return new Error(
      `its process died or was blocked ${count} times while its work ran`,
    );
  }
  const delayMs = backoffMs(blame - DELAYED + 1, DELAY_MS) *
    (1 + random.bytes(1)[0]! / 128);
  const resumeAtMs = blame < DELAYED ? 0 : Math.ceil(wallMs + delayMs);
  // The trial grows until it includes the crash, or the culprit would never run alone.
  const trialMs = before?.hasPassed && blame >= DELAYED
    ? Math.min(4 * (before.trialMs ?? TRIAL_MS), HEALTHY_MS)
    : before?.trialMs;
  return { count, blame, resumeAtMs, ...(trialMs && { trialMs }) };
}

/** The places that work takes while it is on trial: one from a crash count of 4, eight from 5, and all from 6. */
export function placesFor(recoveries: Recoveries | undefined): number {
  const level = Math.floor(recoveries?.blame ?? 0) - DELAYED;
  return level < 1 ? 0 : 8 ** (level - 1);
}

/** How long work must run until `afterRunning` applies, in ms. */
export function provingMs(
  { hasPassed, trialMs = TRIAL_MS }: Recoveries,
): number {
  return hasPassed ? HEALTHY_MS : trialMs;
}

/** Ends the trial, or after that forgets the crashes. */
export function afterRunning(before: Recoveries): Recoveries | undefined {
  return before.hasPassed ? undefined : { ...before, hasPassed: true };
}
