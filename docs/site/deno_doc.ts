/**
 * Runs `deno doc --json`, for the site and for the tests of the API.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cpSync, globSync, realpathSync } from "node:fs";
import { pathToFileURL } from "node:url";

const root = new URL("../../", import.meta.url);

/**
 * The documentation of these modules, by their paths from the root of the project, including their deprecated exports.
 * Those have the tag `ignore`, for JSR, and no option makes `deno doc` show them. It therefore reads a copy without the tag.
 */
export function documentationOf<Documentation>(
  modules: readonly string[],
): ReadonlyMap<string, Documentation> {
  const cwd = realpathSync(Deno.makeTempDirSync());
  try {
    copyWithoutIgnore(cwd);
    // Given several modules at once, Deno describes a shared export in only one of them.
    return new Map(
      modules.map((path) => [path, documentModule<Documentation>(path, cwd)]),
    );
  } finally {
    Deno.removeSync(cwd, { recursive: true });
  }
}

/** Documents one module of the copy in `cwd`, with the locations of the original. */
function documentModule<Documentation>(
  path: string,
  cwd: string,
): Documentation {
  const json = execFileSync(
    Deno.execPath(),
    ["doc", "--quiet", "--json", path],
    { cwd, encoding: "utf8", maxBuffer: Infinity },
  );
  const { nodes } = JSON.parse(
    json.replaceAll(`${pathToFileURL(cwd).href}/`, root.href),
  );
  return nodes[new URL(path, root).href];
}

function copyWithoutIgnore(folder: string): void {
  const paths = [
    "deno.json",
    "deno.lock",
    "package.json",
    "mod.ts",
    "actors",
    "src",
  ];
  for (const path of paths) {
    cpSync(new URL(path, root), `${folder}/${path}`, {
      recursive: true,
      filter: (source) => !source.endsWith("node_modules"),
    });
  }
  for (const file of globSync(`${folder}/src/**/*.ts`)) {
    const code = Deno.readTextFileSync(file);
    if (!code.includes("@ignore ")) continue;
    Deno.writeTextFileSync(file, code.replaceAll("@ignore ", ""));
  }
}
