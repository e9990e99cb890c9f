/**
 * Values of fields and keys, as the stores index them.
 *
 * @module
 */
import { digest } from "./receipts.ts";

/** Returns a short ASCII text that is equal for equal values; undefined if the value can't be indexed. */
export function termOf(value: unknown): string | undefined {
  const isPlain = value === null || typeof value === "string" ||
    typeof value === "boolean" || Number.isFinite(value);
  if (!isPlain) return undefined;
  const text = JSON.stringify(value);
  return /^[ -~]{1,80}$/.test(text) ? text : `#${digest(text)}`;
}

/** Names a value that was refused. If it is a promise, the refusal is reported in place of its rejection. */
export function shown(value: unknown): string {
  if (value instanceof Promise) {
    value.catch(() => {});
    return "a promise";
  }
  if (typeof value === "string") return JSON.stringify(value.slice(0, 80));
  if (typeof value === "function" || typeof value === "bigint") {
    return `a ${typeof value}`;
  }
  if (Array.isArray(value)) return "an array";
  return typeof value === "object" && value ? "an object" : String(value);
}
