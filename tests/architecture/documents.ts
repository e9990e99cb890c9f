/**
 * Reads the project's documents with their links and examples.
 *
 * @module
 */
import { filesUnder, root } from "./source.ts";

/** A Markdown file. */
export interface Document {
  /** Path from the root of the project. */
  readonly path: string;
  readonly text: string;
}

/** A code block. */
interface Example {
  /** The text after the opening backticks, such as `ts ignore`. */
  readonly language: string;
  readonly code: string;
  /** Position as `path:line`. */
  readonly place: string;
}

export function documents(): Document[] {
  return filesUnder(
    [
      "README.md",
      "CONTRIBUTING.md",
      "CHANGELOG.md",
      ".github",
      "docs",
      "actors",
      "src",
      "tests/README.md",
      "tests/bench",
    ],
    ".md",
  )
    .map((path) => ({
      path,
      text: Deno.readTextFileSync(new URL(path, root)),
    }));
}

export function examplesOf({ path, text }: Document): Example[] {
  return [...text.matchAll(/^```([^\n`]*)\n([^]*?)^```$/gm)].map((match) => ({
    language: match[1]!.trim(),
    code: match[2]!,
    place: `${path}:${text.slice(0, match.index).split("\n").length}`,
  }));
}

/** The programs in docs/examples, which have tests of their own. Documents may copy them unchanged. */
export const programs: ReadonlySet<string> = new Set(
  filesUnder(["docs/examples"])
    .map((path) => Deno.readTextFileSync(new URL(path, root))),
);

/** Targets of a document's links within the project. */
export function linksOf({ text }: Document): string[] {
  const prose = text.replace(/^```[^]*?^```$/gm, "").replace(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)(?: "[^"]*")?\)/g)].map(([, link]) =>
    link!
  )
    .filter((link) => !/^[a-z]+:/.test(link));
}

/** Anchors of the document's headings. */
export function anchorsOf({ text }: Document): string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(
      " ",
      "-",
    )
  );
}
