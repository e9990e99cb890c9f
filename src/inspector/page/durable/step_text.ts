/**
 * Says how a step of a function fares.
 *
 * @module
 */
import type { DurableStep } from "../../watch/durable.ts";
import { spanText } from "../words/durations.ts";

/** For example `attempt 2 of 5 failed, next in 8 s`. */
export function stepText(step: DurableStep, nowMs: number): string {
  const { status, attempt = 1, attempts, sinceMs, atMs = nowMs } = step;
  const which = `attempt ${attempt}${attempts ? ` of ${attempts}` : ""}`;
  switch (status) {
    case "done":
      return "done";
    case "running":
      return sinceMs === undefined
        ? `${which} runs`
        : `${which} has run for ${spanText(Math.max(0, nowMs - sinceMs))}`;
    case "pausing":
      return `${which} failed, next ${
        atMs > nowMs ? `in ${spanText(atMs - nowMs)}` : "is due"
      }`;
    case "failed":
      return `${which} failed${
        step.isFinal ? ", and the function went on" : ""
      }`;
  }
}
