/**
 * Options with a secret. Since process lists show arguments, `@FILE` reads it from a file and `-` from standard input.
 *
 * @module
 */
import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import process from "node:process";
import { isPermitted } from "../../ports/permissions.ts";
import { printable } from "../../protocol/general/reason.ts";
import { shellWord } from "../shell_word.ts";
import { readBytes } from "../../wire/bytes.ts";
import { documentText } from "../../wire/text.ts";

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
  // The shell removes an unset variable, so the next option would become a secret that anyone can guess.
  if (/^--[a-z]+(?:-[a-z]+)*(?:=|$)/.test(argument)) {
    throw new UsageError(
      "The secret is missing: an option stands in its place, as after an unset variable. If that text is the secret, pass it with @FILE",
    );
  }
  const text = await readText(argument, "the secret");
  if (text === argument && isFile(argument)) {
    throw new UsageError(
      "The secret is the name of a file, which anyone could guess. To read that file, write @FILE",
    );
  }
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

/** False where the command may not look. */
export function isFile(path: string): boolean {
  return path !== "" && isPermitted({ name: "read", path }) &&
    existsSync(path) &&
    !statSync(path).isDirectory();
}

/** What editors and shells add to a secret unnoticed. */
const flaws: readonly (readonly [RegExp, string])[] = [
  [/^\uFEFF/, "starts with a byte order mark"],
  [/\r$/, "ends with a carriage return"],
  [/\n[^\S\n]*$/, "ends with a blank line"],
  [/\s$/, "ends with a space or tab"],
  [/^[\r\n]/, "starts with a blank line"],
  [/^\s/, "starts with a space or tab"],
  [/\n/, "has several lines"],
];

/**
 * Returns the argument itself, the text of `@FILE`, or for `-` that of standard input. Errors call it `what`.
 *
 * @throws {UsageError} If it can't be read or isn't UTF-8.
 */
export async function readText(
  argument: string,
  what: string,
): Promise<string> {
  if (argument === "-") {
    return decoded(await readStdinBytes(what), `${what} from standard input`);
  }
  if (argument.startsWith("@")) return readFile(argument.slice(1), what);
  // The runtime has already decoded the argument, with U+FFFD in place of invalid bytes.
  if (!argument.includes("\uFFFD")) return argument;
  throw new UsageError(
    `Cannot read ${what}: the argument is not UTF-8. If you mean the character U+FFFD, pass the text with @FILE`,
  );
}

/** @throws {UsageError} If the bytes aren't UTF-8. The error calls them `what`. */
export function decoded(bytes: Uint8Array, what: string): string {
  const text = documentText(bytes);
  if (text !== undefined) return text;
  throw new UsageError(printable(
    `Cannot read ${what}: it is not UTF-8, but perhaps UTF-16, Windows-1252 or binary. Save it as UTF-8`,
  ));
}

/**
 * Reads a text file. Errors call it `what`.
 *
 * @throws {UsageError} If the file can't be read, is too long or isn't UTF-8.
 */
export function readFile(
  path: string,
  what: string,
  bytesMax: number = textBytesMax,
): string {
  // Without the permission, reading would open a prompt.
  if (!isPermitted({ name: "read", path })) {
    throw new UsageError(
      `Cannot read ${what} from ${path}: run with --allow-read=${
        shellWord(path)
      }`,
    );
  }
  let bytes: Uint8Array;
  try {
    bytes = firstBytes(path, bytesMax + 1);
    if (bytes.length > bytesMax) {
      throw new Error(`it has more than ${bytesMax} bytes`);
    }
  } catch (cause) {
    const { message } = cause as Error;
    throw new UsageError(`Cannot read ${what} from ${path}: ${message}`);
  }
  return decoded(bytes, `${what} from ${path}`);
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

/** Call it before reading standard input. Errors call its content `what`. */
export function claimStdin(what: string): void {
  if (stdinReader !== undefined) {
    throw new UsageError(
      `Cannot read ${what} from standard input: already used for ${stdinReader}`,
    );
  }
  stdinReader = what;
}

/** Reads all of standard input. Errors call it `what`. */
async function readStdinBytes(what: string): Promise<Uint8Array> {
  claimStdin(what);
  const bytes = await readBytes(process.stdin, textBytesMax);
  if (bytes) return bytes;
  throw new UsageError(
    `Cannot read ${what} from standard input: it has more than ${textBytesMax} bytes`,
  );
}
