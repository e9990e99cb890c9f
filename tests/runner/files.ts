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
