/**
 * Runs `deno doc --json`, for the site and for the tests of the API.
 *
 * @module
 */
import { execFileSync } from "node:child_process";

const root = new URL("../../", import.meta.url);

/** The documentation of these modules, by their paths from the root of the project. */
export function documentationOf<Documentation>(
  modules: readonly string[],
): ReadonlyMap<string, Documentation> {
  // Given several modules at once, Deno describes a shared export in only one of them.
  return new Map(modules.map((path) => {
    const json = execFileSync(
      Deno.execPath(),
      ["doc", "--quiet", "--json", path],
      { cwd: root, encoding: "utf8", maxBuffer: Infinity },
    );
    return [path, JSON.parse(json).nodes[new URL(path, root).href]];
  }));
}
