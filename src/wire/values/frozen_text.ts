/**
 * Writes a constant container from the texts of its runs, so that only new runs are encoded. The result equals the text that
 * `encodeValue` writes for the container itself.
 *
 * @module
 */
import { constantOf, type Frozen } from "./frozen_runs.ts";
import { MARK } from "./plain.ts";

/**
 * Returns the text of a constant container. With `isBlank`, spaces may stand for its items, and runs keep only their lengths.
 *
 * Adding strings copies nothing, so each character is kept once, however deeply its container is nested.
 */
export function frozenText(
  frozen: Frozen,
  encode: (value: unknown) => string,
  isBlank = false,
): string {
  let text = "", at = 0;
  for (const run of frozen.runs) {
    if (run.text === undefined || typeof run.text === "number" && !isBlank) {
      const written = itemsText(frozen, at, run.count, encode);
      run.text = isBlank ? written.length : written;
    }
    if (at > 0) text += ",";
    text += typeof run.text === "number" ? " ".repeat(run.text) : run.text;
    at += run.count;
  }
  if (frozen.kind === "record") return `{${text}}`;
  if (frozen.kind === "list") return `[${text}]`;
  return `{"${MARK}":"${frozen.kind}","is":[${text}]}`;
}

/** Encodes `count` items with their keys, but without the brackets of their container. */
function itemsText(
  { kind, keys, items }: Frozen,
  at: number,
  count: number,
  encode: (value: unknown) => string,
): string {
  // A large item is alone in its run, and has runs of its own.
  if (count === 1) {
    const text = encode(constantOf(items[at]) ?? items[at]);
    if (!keys) return text;
    const key = encode(keys[at]);
    return kind === "record" ? `${key}:${text}` : `[${key},${text}]`;
  }
  const some = items.slice(at, at + count);
  const entries = keys && some.map((item, n) => [keys[at + n], item]);
  const all = kind === "record" ? Object.fromEntries(entries!) : entries;
  return encode(all ?? some).slice(1, -1);
}
