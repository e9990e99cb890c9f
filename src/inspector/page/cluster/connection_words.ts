/**
 * Formats the properties of connections.
 *
 * @module
 */
import { agoText, countText, spanText } from "../words/durations.ts";

interface SaidFact {
  readonly label: string;
  readonly value: string;
}

/** Larger numbers of ms are times since the Unix epoch, not durations. */
const timeMin = 1e12;

export function factText(
  name: string,
  value: string | number | boolean,
  nowMs: number,
): SaidFact {
  const label = name.replace(/Ms$/, "")
    .replace(
      /([a-z])([A-Z])/g,
      (_, end: string, start: string) => `${end} ${start.toLowerCase()}`,
    )
    .replaceAll("_", " ");
  if (typeof value === "boolean") return { label, value: value ? "yes" : "no" };
  if (typeof value === "string") return { label, value };
  if (value >= timeMin) return { label, value: agoText(nowMs - value) };
  if (name.endsWith("Ms")) return { label, value: spanText(value) };
  if (/^bytes/i.test(name)) return { label, value: bytesText(value) };
  return { label, value: countText(value) };
}

/** `812 B`, `9.8 kB`, `1.9 MB`. */
function bytesText(bytes: number): string {
  if (bytes < 1_000) return `${bytes} B`;
  if (bytes < 1e6) return `${(bytes / 1e3).toFixed(1)} kB`;
  if (bytes < 1e9) return `${(bytes / 1e6).toFixed(1)} MB`;
  return `${(bytes / 1e9).toFixed(1)} GB`;
}
