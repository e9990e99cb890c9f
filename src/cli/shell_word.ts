/**
 * Quotes text for lines that users paste into a shell: cmd.exe on Windows, and a POSIX shell elsewhere.
 *
 * @module
 */
import process from "node:process";
import { posixWord } from "../protocol/general/posix_word.ts";
import { printable } from "../protocol/general/reason.ts";

/** One word that the shell reads as `text`. */
export function shellWord(
  text: string,
  platform: string = process.platform,
): string {
  return platform === "win32" ? cmdWord(text) : posixWord(text);
}

/** What sets an environment variable for the command behind it. */
export function shellVariable(
  name: string,
  value: number,
  platform: string = process.platform,
): string {
  return platform === "win32"
    ? `set "${name}=${value}" && `
    : `${name}=${value} `;
}

/** cmd.exe has no notation for control characters, so they are only made visible. */
function cmdWord(text: string): string {
  if (text === "") return '""';
  // It expands %NAME% even in quotes, and knows the escape ^ only outside them.
  return printable(text).split("%").map((part) => {
    if (/^[\w@+:./\\~-]*$/.test(part)) return part;
    // The program takes backslashes before a quote for escapes.
    return `"${part.replace(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
  }).join("^%");
}
