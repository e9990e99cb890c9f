/**
 * The options `--log <level>`, `--log <actor>=<level>` and `--log-json`.
 *
 * @module
 */
import * as v from "valibot";
import { problemsOf } from "../../protocol/settings/checks.ts";
import {
  loggingSchema,
  type ResolvedLogging,
} from "../../protocol/settings/logging.ts";
import { UsageError } from "./secret.ts";

/**
 * Parses the options; returns undefined if there are none.
 *
 * @throws {UsageError} If a level is invalid.
 */
export function loggingOf(
  logs: readonly string[] | undefined,
  isJson = false,
): ResolvedLogging | undefined {
  if (logs === undefined && !isJson) return undefined;
  const levels: [actor: string, level: string][] = [];
  let level: string | undefined;
  for (const text of logs ?? []) {
    const at = text.lastIndexOf("=");
    if (at < 0) level = levelOf(text);
    else levels.push([text.slice(0, at), levelOf(text.slice(at + 1))]);
  }
  const result = v.safeParse(loggingSchema, {
    level,
    levels: Object.fromEntries(levels),
    format: isJson ? "json" : "text",
  });
  if (result.success) return result.output;
  const [problem = ""] = problemsOf(result.issues, new Set());
  throw new UsageError(`--log ${problem}`);
}

function levelOf(text: string): string {
  return text.trim().toLowerCase().replace(/^warn$/, "warning");
}
