/**
 * Options with a secret. Since process lists show arguments, `@FILE` reads it from a file and `-` from standard input.
 *
 * @module
 */
import { closeSync, openSync, readSync } from "node:fs";
import process from "node:process";
import { isPermitted } from "../../ports/permissions.ts";
import { printable } from "../../protocol/general/reason.ts";
import { shellWord } from "../shell_word.ts";
import { readBytes } from "../../wire/bytes.ts";

/** The command line is wrong. */
export class UsageError extends Error {}

/** A longer file was probably named by mistake. */
const textBytesMax = 65_536;

/** What was read from standard input, which can be read only once. */
let stdinReader: string | undefined;

/**
 * Reads a secret like {@linkcode readText}, without the line break at the end of a file. Other invisible characters
 * stay and cause a warning, since running nodes may have them in their secret, too.
 */
export async function readSecret(argument: string): Promise<string> {
  const text = await readText(argument, "the secret");
  const secret = text === argument ? text : text.replace(/\r?\n$/, "");
  if (secret === "" && argument !== "") {
    throw new UsageError("The secret is empty");
  }
  const [, flaw] = flaws.find(([pattern]) => pattern.test(secret)) ?? [];
  if (flaw === undefined) return secret;
  const place = text === argument
    ? "an argument"
    : argument === "-"
    ? "standard input"
    : argument.slice(1);
  console.error(printable(
    `warning: The secret in ${place} ${flaw}. That is part of the secret, so it matches only secrets with the same characters`,
  ));
  return secret;
}

/** What editors and shells add to a secret unnoticed. */
const flaws: readonly (readonly [RegExp, string])[] = [
  [/\0/, "has zero bytes, as in a file saved as UTF-16 instead of UTF-8"],
  [/\uFFFD/, "has bytes that aren't UTF-8, which all read as U+FFFD"],
  [/^\uFEFF/, "starts with a byte order mark"],
  [/\r$/, "ends with a carriage return"],
  [/\n[^\S\n]*$/, "ends with a blank line"],
  [/\s$/, "ends with a space or tab"],
  [/^[\r\n]/, "starts with a blank line"],
  [/^\s/, "starts with a space or tab"],
  [/\n/, "has several lines"],
];

/** Returns the argument itself, the text of `@FILE`, or for `-` that of standard input. Errors call it `what`. */
export async function readText(
  argument: string,
  what: string,
): Promise<string> {
  if (argument === "-") {
    return new TextDecoder().decode(await readStdinBytes(what));
  }
  if (argument.startsWith("@")) return readFile(argument.slice(1), what);
  return argument;
}

/** Like {@linkcode readFileBytes}, for UTF-8. */
export function readFile(path: string, what: string): string {
  return new TextDecoder().decode(readFileBytes(path, what));
}

/**
 * Reads a file. Errors call it `what`.
 *
 * @throws {UsageError} If the file can't be read or is too long.
 */
export function readFileBytes(
  path: string,
  what: string,
  bytesMax = textBytesMax,
): Uint8Array {
  // Without the permission, reading would open a prompt.
  if (!isPermitted({ name: "read", path })) {
    throw new UsageError(
      `Cannot read ${what} from ${path}: run with --allow-read=${
        shellWord(path)
      }`,
    );
  }
  try {
    const bytes = firstBytes(path, bytesMax + 1);
    if (bytes.length > bytesMax) {
      throw new Error(`it has more than ${bytesMax} bytes`);
    }
    return bytes;
  } catch (cause) {
    const { message } = cause as Error;
    throw new UsageError(`Cannot read ${what} from ${path}: ${message}`);
  }
}

/** Unlike a check of the size, this also limits pipes and devices. */
function firstBytes(path: string, count: number): Uint8Array {
  const file = openSync(path, "r");
  try {
    const bytes = new Uint8Array(count);
    let length = 0;
    while (length < count) {
      const read = readSync(file, bytes, length, count - length, null);
      if (read === 0) break;
      length += read;
    }
    return bytes.subarray(0, length);
  } finally {
    closeSync(file);
  }
}

/** Reads all of standard input. Errors call it `what`. */
export async function readStdinBytes(what: string): Promise<Uint8Array> {
  if (stdinReader !== undefined) {
    throw new UsageError(
      `Cannot read ${what} from standard input: already used for ${stdinReader}`,
    );
  }
  stdinReader = what;
  const bytes = await readBytes(process.stdin, textBytesMax);
  if (bytes) return bytes;
  throw new UsageError(
    `Cannot read ${what} from standard input: it has more than ${textBytesMax} bytes`,
  );
}
