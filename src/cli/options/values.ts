/**
 * Parsers for the values of options.
 *
 * @module
 */
import { InvalidArgumentError } from "commander";

/** Collects the values of a repeatable option. */
export function collect(
  value: string,
  before: readonly string[] = [],
): string[] {
  return [...before, value];
}

/** Collects the values of a repeatable option that also takes several at once: `a,b`. */
export function collectList(
  text: string,
  before: readonly string[] = [],
): string[] {
  // The commas in a selector of Kubernetes belong to it.
  const values = (text.match(/\s*kubernetes:.*|[^,]+/g) ?? [])
    .map((value) => value.trim()).filter((value) => value !== "");
  if (values.length === 0) throw new InvalidArgumentError("It is empty.");
  return [...before, ...values];
}

export function number(text: string): number {
  if (!/^\d+$/.test(text)) {
    throw new InvalidArgumentError("It must be a whole number.");
  }
  return Number(text);
}
