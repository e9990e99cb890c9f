/**
 * Finds the project's test files.
 *
 * @module
 */
import { filesUnder, root } from "../architecture/source.ts";
import type { TestFile } from "./tiers.ts";

/** The files with a name that `deno test` looks for. */
export function testFiles(): readonly TestFile[] {
  return filesUnder(["tests"], "")
    .filter((path) => /[/_.]test\.(m?[jt]s|[jt]sx)$/.test(path))
    .map((path) => ({
      path,
      text: Deno.readTextFileSync(new URL(path, root)),
    }));
}

/** The files whose path begins with one of `places`, or all files if there is none. */
export function filesIn(places: readonly string[]): readonly TestFile[] {
  const urlOf = (path: string): string => new URL(path, root).href;
  return testFiles().filter(({ path }) =>
    places.length === 0 ||
    places.some((place) => urlOf(path).startsWith(urlOf(place)))
  );
}
