/**
 * How the commands for durable actors write times, keys and long lines.
 *
 * @module
 */
import { withoutUrlPassword } from "../../protocol/general/password.ts";
import { outputTerminal } from "../terminal.ts";

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
] as const;

/** `3 d ago` or `in 5 min`. */
export function timeText(atMs: number, nowMs: number): string {
  const awayMs = Math.abs(atMs - nowMs);
  const unit = units.find(([, ms]) => awayMs >= ms);
  if (!unit) return "now";
  const text = `${Math.floor(awayMs / unit[1])} ${unit[0]}`;
  return atMs > nowMs ? `in ${text}` : `${text} ago`;
}

/** Whether the inspector may have shortened the generated key of a child to this. */
export function isShortKey(key: string): boolean {
  return /^[0-9a-f]{8}$/.test(key);
}

/** Prints lines, each cut off at the edge of a terminal. Hides the passwords of URLs, which stored errors may have. */
export function printLines(lines: readonly string[]): void {
  const columns = outputTerminal()?.size().columns ?? Infinity;
  for (const line of lines.map(withoutUrlPassword)) {
    console.log(
      line.length > columns ? `${line.slice(0, columns - 1)}…` : line,
    );
  }
}
