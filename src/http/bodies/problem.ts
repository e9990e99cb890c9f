/**
 * Errors as problem documents (RFC 9457). They name each wrong setting, its value and what is allowed, but never repeat
 * the value of a secret.
 *
 * @module
 */
import * as v from "valibot";
import type { ActorError } from "../../api/actor_error.ts";
import { OverlayError } from "../../api/overlays.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { RackMissingError } from "../../protocol/overlay/settings.ts";
import { Problem, retryAfterBusy } from "../../protocol/problem_document.ts";
import { SettingsError } from "../../protocol/settings/node.ts";
import { TopologyError } from "../../api/topologies.ts";

const wrongSetting = v.strictObject({
  setting: v.pipe(v.string(), v.description("The setting's path, with dots.")),
  detail: v.pipe(v.string(), v.description("What is wrong with it.")),
  given: v.pipe(
    v.optional(v.string()),
    v.description("The value, unless it is a secret."),
  ),
  allowed: v.pipe(v.optional(v.string()), v.description("The allowed values.")),
});

export const problemSchema = v.strictObject({
  type: v.pipe(
    v.string(),
    v.description("Always about:blank: the status identifies the problem."),
  ),
  title: v.pipe(v.string(), v.description("The name of the status.")),
  status: v.pipe(v.number(), v.description("The HTTP status.")),
  detail: v.pipe(v.string(), v.description("What is wrong, for people.")),
  errors: v.pipe(
    v.optional(v.array(wrongSetting)),
    v.description("The wrong settings."),
  ),
});

/** Lists the wrong settings, one for each line. */
export function settingsProblem(
  status: number,
  lines: readonly string[],
): Problem {
  return new Problem(status, lines.join("\n"), {
    errors: lines.map(settingOf),
  });
}

/** Only `busy` gets `Retry-After`. After any other 503, the actor may have processed the request. */
export function actorProblem(status: number, error: ActorError): Problem {
  const details = error.code === "busy" ? { headers: retryAfterBusy } : {};
  return new Problem(status, reasonOf(error), details);
}

/** Translates an error of the node. Returns undefined for unexpected errors. */
export function problemOf(error: unknown): Problem | undefined {
  if (error instanceof Problem) return error;
  if (error instanceof SettingsError) {
    const status = error instanceof RackMissingError ? 412 : 409;
    return settingsProblem(status, error.problems);
  }
  if (error instanceof OverlayError || error instanceof TopologyError) {
    return new Problem(statusOf(error.reason), error.message);
  }
  return undefined;
}

/** Temporary reasons: the same request can succeed later. */
const passingReasons: ReadonlySet<string> = new Set([
  "stopped",
  "unbound",
  "queue_full",
  "subscriptions_full",
]);

function statusOf(reason: string): number {
  if (reason === "missing") return 404;
  return passingReasons.has(reason) ? 503 : 409;
}

/** Splits `port: given "x"; allowed: …`. In a settings file, the line starts with its line and column. */
function settingOf(line: string): v.InferOutput<typeof wrongSetting> {
  const at = line.indexOf(": ");
  const setting = at < 0 ? "" : line.slice(0, at).replace(/^\d+:\d+ /, "");
  const detail = at < 0 ? line : line.slice(at + 2);
  const found = /^(?:given (.*); )?allowed: (.*)$/s.exec(detail);
  const [, given, allowed] = found ?? [];
  return {
    setting,
    detail,
    ...(given !== undefined && { given }),
    ...(allowed !== undefined && { allowed }),
  };
}
