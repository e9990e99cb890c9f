/**
 * Says in one sentence where a function stands.
 *
 * @module
 */
import type { StepStatus } from "../../api/durable_step_status.ts";
import { withoutUrlSecrets } from "../../protocol/general/password.ts";

/** `known` is the sentence before, whose error isn't repeated. */
export function stepText(
  { name, status, attempt, attempts, error, sinceMs, atMs, isFinal }:
    StepStatus,
  known: string,
  wallMs: number,
  lengthText: (ms: number) => string,
): string {
  const step = `The step ${JSON.stringify(name)}`;
  const count = (n: number): string =>
    `attempt ${n}${attempts ? ` of ${attempts}` : ""}`;
  // A password may be hidden in only one of the two copies of an error.
  const isNew = error !== undefined &&
    !withoutUrlSecrets(known).includes(withoutUrlSecrets(error));
  const why = isNew ? `: ${error}` : "";
  if (status === "running") {
    const after = attempt! > 1 ? `, after ${count(attempt! - 1)} failed` : "";
    return `${step} started ${lengthText(wallMs - sinceMs!)} ago${after}${why}`;
  }
  if (status === "pausing") {
    const when = atMs! > wallMs ? `in ${lengthText(atMs! - wallMs)}` : "now";
    return `${step} runs again ${when}, after ${count(attempt!)} failed${why}`;
  }
  const stays = isFinal ? ", and runs again only if the retry names it" : "";
  return `${step} has failed in ${count(attempt!)}${stays}${why}`;
}
