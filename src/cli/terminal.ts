/**
 * Standard output, if it is a terminal. Needs no permission.
 *
 * @module
 */
import { writeSync } from "node:fs";
import process from "node:process";

export interface Terminal {
  size(): { readonly columns: number; readonly rows: number };
  /** False if `NO_COLOR` is set. */
  readonly hasColours: boolean;
  /** Writes text that may contain control sequences. */
  write(text: string): void;
}

/** For terminals that don't report their size. */
const sizeDefault = { columns: 80, rows: 24 };

/** Returns undefined if standard output is not a terminal. */
export function outputTerminal(): Terminal | undefined {
  if (!process.stdout.isTTY) return undefined;
  // Reading the environment needs a permission in Deno.
  const noColour = "Deno" in globalThis ? Deno.noColor : process.env.NO_COLOR;
  return { size, hasColours: !noColour, write: writeAll };
}

function size(): ReturnType<Terminal["size"]> {
  const { columns, rows } = process.stdout;
  return columns > 0 && rows > 0 ? { columns, rows } : sizeDefault;
}

export function writeAll(text: string, descriptor = 1): void {
  let rest = new TextEncoder().encode(text);
  while (rest.length > 0) rest = rest.subarray(writeSync(descriptor, rest));
}
