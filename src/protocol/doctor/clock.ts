/**
 * Compares clocks of other nodes with this host's.
 *
 * @module
 */
import { type Finding, hint } from "./finding.ts";

/** Ignored difference between two clocks, in ms. gossiperl's timestamps are whole seconds. */
export const skewMsMax = 3_000;

/** Returns a hint if the clock of `node` differs too much from this host's. */
export function clockFinding(
  node: string,
  aheadMs: number,
): Finding | undefined {
  if (Math.abs(aheadMs) <= skewMsMax) return undefined;
  const seconds = Math.round(Math.abs(aheadMs) / 1_000);
  const direction = aheadMs > 0 ? "ahead of" : "behind";
  return hint(
    "clock_skew",
    `The clock of ${node} is ${seconds} s ${direction} this host's clock`,
    "Synchronise both with NTP. Otherwise gossiperl nodes may report members as unreachable",
  );
}
