/**
 * Bundles tests and their programs, so that Node and Bun can run them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { nodeAsDeno } from "./on_node/install.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** A temporary folder with a `.js` file for each `.ts` file, in the same subfolders. */
export interface Bundles extends AsyncDisposable {
  readonly folder: string;
}

/** @param files Paths from the root of the project. */
export async function bundle(files: readonly string[]): Promise<Bundles> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-bundles-" });
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "--cwd", "src/npm", "tests", folder, ...files],
    cwd: root,
    env: { NODE_PATH: `${dirname(nodeAsDeno())}/node_modules` },
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return {
    folder,
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}
