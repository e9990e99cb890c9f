/**
 * Quotes text for lines that users paste into a shell: cmd.exe on Windows, and a POSIX shell elsewhere.
 *
 * @module
 */
import process from "node:process";
import { printable } from "../protocol/reason.ts";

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

/** Control characters need `$'…'`, which bash and zsh have. */
function posixWord(text: string): string {
  if (/^[\w@%+:,./-]+$/.test(text)) return text;
  if (printable(text) === text) return `'${text.replaceAll("'", "'\\''")}'`;
  const escaped = Array.from(text, (char) => {
    if (printable(char) === char && !"'\\!".includes(char)) return char;
    // Bytes, since the meaning of \u depends on the locale.
    return Array.from(
      new TextEncoder().encode(char),
      (byte) => `\\x${byte.toString(16).padStart(2, "0")}`,
    ).join("");
  });
  return `$'${escaped.join("")}'`;
}
