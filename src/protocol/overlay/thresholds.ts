/**
 * Maps a member's silence to its stage.
 *
 *     reachable ──silence ≥ quarantine_after──▶ quarantine
 *     quarantine ──silence ≥ quarantine_after + max_quarantined──▶ unreachable
 *     unreachable ──drop_unreachable_after > 0 and silence ≥ drop_unreachable_after──▶ dropped
 *
 * Silence is the time since the member was last heard from, on our own clock.
 *
 * @module
 */
import type { ResolvedOverlay } from "./settings.ts";

/** A member's stage, as in gossiperl. `dropped` members have been removed. */
export type Stage = "reachable" | "quarantine" | "unreachable" | "dropped";

/** Silences at which a member's stage changes, in ms. */
export interface Thresholds {
  /** Reachable members move to quarantine. */
  readonly quarantineMs: number;
  /** Members in quarantine become unreachable. */
  readonly unreachableMs: number;
  /** Unreachable members are dropped. `Infinity` means never. */
  readonly dropMs: number;
}

export function thresholdsOf(
  settings: Pick<
    ResolvedOverlay,
    "quarantine_after" | "max_quarantined" | "drop_unreachable_after"
  >,
): Thresholds {
  const { quarantine_after, max_quarantined, drop_unreachable_after } =
    settings;
  const unreachableMs = (quarantine_after + max_quarantined) * 1_000;
  return {
    quarantineMs: quarantine_after * 1_000,
    unreachableMs,
    dropMs: drop_unreachable_after === 0
      ? Infinity
      : Math.max(unreachableMs, drop_unreachable_after * 1_000),
  };
}

/** The silence at which a member leaves `stage`, in ms. */
export function silenceMsMax(stage: Stage, thresholds: Thresholds): number {
  switch (stage) {
    case "reachable":
      return thresholds.quarantineMs;
    case "quarantine":
      return thresholds.unreachableMs;
    case "unreachable":
      return thresholds.dropMs;
    case "dropped":
      return Infinity;
  }
}
