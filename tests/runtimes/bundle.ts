/**
 * Bundles tests and their programs, so that Node and Bun can run them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** A temporary folder with a `.js` file for each `.ts` file, in the same subfolders. */
export interface Bundles extends AsyncDisposable {
  readonly folder: string;
}

/**
 * @param files Paths from the root of the project.
 * @param packages A folder with further packages, besides those of the npm package.
 */
export async function bundle(
  files: readonly string[],
  packages?: string,
): Promise<Bundles> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-bundles-" });
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "--cwd", "src/npm", "tests", folder, ...files],
    cwd: root,
    env: packages ? { NODE_PATH: packages } : {},
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return {
    folder,
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}
