/**
 * JSON in the output.
 *
 * @module
 */
import { printable } from "../../protocol/general/reason.ts";

/** Prints a value as one line of JSON, with control characters escaped. */
export function printJson(value: unknown): void {
  console.log(printable(JSON.stringify(value)));
}
