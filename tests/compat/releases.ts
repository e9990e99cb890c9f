/**
 * The files that are kept of each release.
 *
 * @module
 */

const folder = new URL("releases/", import.meta.url);

/** Their commits. */
export const releases: readonly string[] = [...Deno.readDirSync(folder)].map((
  { name },
) => name).sort();

/** The one whose programs may need `rookery/compat`. */
export const firstRelease = "3f5eb5b1";

export function fileOf(release: string, name: string): string {
  return Deno.readTextFileSync(new URL(`${release}/${name}`, folder));
}

/** A code block of `examples.md`. */
export interface Example {
  readonly path: string;
  /** `jsonc` for a settings file, `ts` for a program that ends by itself, `ts ignore` for other code. */
  readonly language: string;
  readonly code: string;
}

export function examplesOf(release: string): Example[] {
  const blocks = /^## (\S+)\n\n```(.*)\n([^]*?)^```$/gm;
  return [...fileOf(release, "examples.md").matchAll(blocks)]
    .map(([, path, language, code]) => ({
      path: path!,
      language: language!,
      code: code!,
    }));
}
