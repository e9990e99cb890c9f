/**
 * Quotes text as one word for a POSIX shell.
 *
 * @module
 */
import { printable } from "./reason.ts";

/** Control characters need `$'…'`, which bash and zsh have. */
export function posixWord(text: string): string {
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
