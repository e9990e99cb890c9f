/**
 * Formats metrics as Prometheus text, version 0.0.4.
 *
 *     # HELP rookery_datagrams_total Datagrams received and sent.
 *     # TYPE rookery_datagrams_total counter
 *     rookery_datagrams_total{port="topologies/gossip/peers",direction="in",kind="heartbeat"} 12
 *
 * @module
 */
import { printable } from "../protocol/general/reason.ts";
import type { Family, Sample } from "./registry.ts";

/** The content type for `exposition`. */
export const expositionType = "text/plain; version=0.0.4; charset=utf-8";

/** Includes metrics without series, so that their names are known. */
export function exposition(families: Iterable<Family>): string {
  let text = "";
  for (const family of families) {
    const { name, help, type, samples } = family;
    text += `# HELP ${name} ${escapedHelp(help)}\n# TYPE ${name} ${type}\n`;
    for (const sample of samples) {
      text += type === "histogram"
        ? spread(family, sample)
        : line(name, pairs(family, sample), sample.value);
    }
  }
  return text;
}

function spread(family: Family, sample: Sample): string {
  const { name } = family;
  const { buckets = [], bounds = [], value } = sample;
  const labels = pairs(family, sample);
  const all = buckets.at(-1) ?? 0;
  const rows = buckets.map((count, at) => {
    const bound = bounds[at] ?? Infinity;
    const le = `le="${number(bound)}"`;
    return line(`${name}_bucket`, [...labels, le], count);
  });
  const sum = line(`${name}_sum`, labels, value);
  return `${rows.join("")}${sum}${line(`${name}_count`, labels, all)}`;
}

function line(name: string, labels: readonly string[], value: number): string {
  const inBraces = labels.length === 0 ? "" : `{${labels.join(",")}}`;
  return `${name}${inBraces} ${number(value)}\n`;
}

function pairs(
  { labels: names }: Family,
  { labels }: Sample,
): readonly string[] {
  return names.map((name, at) => `${name}="${escaped(labels[at] ?? "")}"`);
}

function number(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(value);
}

/** `printable` has escaped control characters already, line breaks included. Its backslashes need escaping too. */
function escaped(text: string): string {
  return printable(text).replaceAll("\\", "\\\\").replaceAll('"', '\\"');
}

function escapedHelp(text: string): string {
  return printable(text).replaceAll("\\", "\\\\");
}
