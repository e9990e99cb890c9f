/**
 * Describes the npm package. Its name, version and modules come from deno.json.
 *
 * `deno task manifest` writes what follows from them: package.json, with which npm installs from a git URL, and the
 * `imports` of deno.json, with which examples import the modules by name.
 *
 * @module
 */
import config from "../../deno.json" with { type: "json" };
import { denoPackage, versionsMin } from "../ports/old_runtime.ts";

export interface Module {
  /** Its key in `exports`, such as `./otp`. */
  readonly path: string;
  /** The name of its bundle, without `.js`. */
  readonly file: string;
  readonly source: string;
}

const name = config.name.replace(/.*\//, "");

/** The modules that programs import. `./cli` is only for JSR: the npm package has the command as its `bin`. */
export const modules: readonly Module[] = Object.entries(config.exports)
  .filter(([path]) => path !== "./cli")
  .map((
    [path, source],
  ) => ({ path, file: path === "." ? "index" : path.slice(2), source }));

/** The oldest version whose internals Rookery can use. tests/npm runs tests with it. */
export const xstateMin = "5.22.1";

const peerDependencies = { xstate: `^${xstateMin}`, pg: "^8.11.0" };

// The range includes old versions, so that most programs need no second copy. src/metrics/registered.ts copes with one.
const dependencies = { "@opentelemetry/api": "^1.7.0" };

/** Packages that must be the program's own copies. */
export const externals: readonly string[] = Object.keys({
  ...peerDependencies,
  ...dependencies,
});

/** The package.json for built files in `folder`, which is empty or ends with a slash. */
export function manifestOf(folder: string): object {
  return {
    name,
    version: config.version,
    description: "Runs XState actors in a cluster, with supervision",
    keywords: ["actor", "cluster", "erlang", "otp", "supervisor", "xstate"],
    license: config.license,
    type: "module",
    engines: { node: `>=${versionsMin.Node}` },
    bin: { [name]: `${folder}rookery.js` },
    exports: Object.fromEntries(modules.map(({ path, file, source }) => [path, {
      types: `./${folder}types/${source.slice(2).replace(/\.ts$/, ".d.ts")}`,
      default: `./${folder}${file}.js`,
    }])),
    peerDependencies,
    // Only programs that keep durable actors in PostgreSQL need it.
    peerDependenciesMeta: { pg: { optional: true } },
    dependencies,
  };
}

/** The package.json of the repository. npm runs `prepare` in its clone, twice. */
export function repositoryManifest(): object {
  return {
    ...manifestOf("dist/npm/"),
    files: ["dist/npm"],
    // A task of the root would first download the packages of all tests.
    scripts: {
      prepare: `npx -y ${denoPackage} task --cwd src/npm build --if-changed`,
    },
  };
}

/** The `imports` of deno.json, with an entry for each module. */
export function importMap(): Readonly<Record<string, string>> {
  return Object.fromEntries([
    ...modules.map(({ path, source }) => [name + path.slice(1), source]),
    ...Object.entries(config.imports)
      .filter(([specifier]) => specifier.split("/")[0] !== name),
  ]);
}

if (import.meta.main) {
  const json = (value: object): string => JSON.stringify(value, undefined, 2);
  await Deno.writeTextFile("package.json", `${json(repositoryManifest())}\n`);
  const imports = `"imports": ${json(importMap()).replaceAll("\n", "\n  ")}`;
  const text = await Deno.readTextFile("deno.json");
  await Deno.writeTextFile(
    "deno.json",
    text.replace(/"imports": \{[^}]*\}/, imports),
  );
}
