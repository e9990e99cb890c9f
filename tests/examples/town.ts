/**
 * Checks running copies of the README's first program.
 *
 * @module
 */
import { documents, examplesOf } from "../architecture/documents.ts";
import type { RunningProcess } from "../support/netns.ts";

/** Waits until each copy has printed the greetings of all, and stops them. Returns the other lines of each. */
export async function greetEachOther(
  copies: readonly RunningProcess[],
): Promise<string[][]> {
  const isGreeting = (line: string) => line.startsWith("hello from ");
  for (const copy of copies) {
    await copy.waitFor(() =>
      new Set(copy.lines.filter(isGreeting)).size === copies.length
    );
  }
  await Promise.all(copies.map((copy) => copy.stop()));
  return copies.map(({ lines }) => lines.filter((line) => !isGreeting(line)));
}

/** The program with the guide's change for several computers. It reads its key from the variable `KEY`. */
export function townForNetwork(): string {
  const guide = documents().find(({ path }) =>
    path === "docs/guides/overlays.md"
  )!;
  const blockWith = (text: string): string =>
    examplesOf(guide).find(({ code }) => code.includes(text))!.code;
  return blockWith("setInterval")
    .replace(/^const multicast[^]*?startNode.*$/m, blockWith("env.KEY"));
}
