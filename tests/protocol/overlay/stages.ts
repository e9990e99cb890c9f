/**
 * The stage that a member should have after a silence, for tests that run without its machine.
 *
 * @module
 */
import type {
  Stage,
  Thresholds,
} from "../../../src/protocol/overlay/thresholds.ts";

export function stageOf(silenceMs: number, thresholds: Thresholds): Stage {
  if (silenceMs < thresholds.quarantineMs) return "reachable";
  if (silenceMs < thresholds.unreachableMs) return "quarantine";
  return silenceMs < thresholds.dropMs ? "unreachable" : "dropped";
}
