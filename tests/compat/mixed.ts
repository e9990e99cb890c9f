/**
 * Chooses the releases that run beside today's code, so that the gate doesn't grow with each release.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isFullRun } from "../support/sim_scenario.ts";
import { releases } from "./releases.ts";

/** `oldest` and all later releases. */
export function releasesSince(oldest: string): readonly string[] {
  assert(releases.includes(oldest), `${oldest} is not a release`);
  return releases.slice(releases.indexOf(oldest));
}

/** The releases for a scenario that applies since `oldest`: that one and the latest, and in a full run all between them too. */
export function mixedReleases(oldest: string): readonly string[] {
  return releasesSince(oldest).filter((release) =>
    isFullRun || release === oldest || release === releases.at(-1)
  );
}

/** The same for a scenario that starts many real nodes: an ordinary run has only the latest release. */
export function deployedReleases(oldest: string): readonly string[] {
  return releasesSince(oldest).slice(isFullRun ? 0 : -1);
}
