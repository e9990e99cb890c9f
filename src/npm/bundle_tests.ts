/**
 * Bundles tests, or programs that they start, for Node and Bun:
 *
 *     deno task --cwd src/npm tests FOLDER FILE...      writes FOLDER/NAME.js for each NAME.ts
 *
 * NODE_PATH names the folder with the packages. Where tests use Deno's own API, they get tests/runtimes/deno_api.ts instead.
 *
 * @module
 */
import * as esbuild from "esbuild";
import config from "../../deno.json" with { type: "json" };

const root = Deno.realPathSync(new URL("../../", import.meta.url));
const denoApi = `${root}/tests/runtimes/deno_api.ts`;
const [outdir, ...entryPoints] = Deno.args;
const hasTests = entryPoints.some((path) => path.endsWith("_test.ts"));

/** Resolves `rookery` and its modules to the sources, as deno.json does. */
const ownModules: esbuild.Plugin = {
  name: "own-modules",
  setup(build) {
    build.onResolve({ filter: /^rookery(\/|$)/ }, ({ path }) => ({
      path: root + config.imports[path as keyof typeof config.imports].slice(1),
    }));
  },
};

/** Keeps the URL of each file, and replaces Deno's API in tests. */
const files: esbuild.Plugin = {
  name: "files",
  setup(build) {
    build.onLoad({ filter: /\.(ts|m?js)$/ }, async (module) => {
      if (module.with.type === "text") return undefined;
      const { path } = module;
      const text = await Deno.readTextFile(path);
      const file = path.slice(root.length + 1);
      const isTest = /^(docs|tests)\//.test(file);
      const usesDeno = isTest && path !== denoApi && /\bDeno\./.test(text);
      const prelude = usesDeno ? `import { Deno } from "${denoApi}"; ` : "";
      const url = JSON.stringify(`file://${encodeURI(path)}`);
      const contents = prelude + text
        .replaceAll("import.meta.url", url)
        .replaceAll(
          /import\.meta\.resolve\(("\.[^"]*")\)/g,
          `new URL($1, ${url}).href`,
        )
        .replaceAll("import.meta.main", `${entryPoints.includes(file)}`);
      const loader = path.endsWith(".ts") ? "ts" : "js";
      if (!isTest || !hasTests) return { contents, loader };
      // Tests compare the names of their own functions. Keeping Rookery's too would make Node a third slower.
      const { code } = await esbuild.transform(contents, {
        loader,
        keepNames: true,
        sourcefile: path,
        sourcemap: "inline",
      });
      return { contents: code, loader: "js" };
    });
  },
};

await esbuild.build({
  absWorkingDir: root,
  entryPoints,
  outdir,
  outbase: root,
  bundle: true,
  splitting: true,
  format: "esm",
  platform: "node",
  mainFields: ["module", "main"],
  // XState's files for Node, not those for bundlers.
  conditions: [],
  // CommonJS packages that are bundled call `require` for built-in modules.
  banner: {
    js:
      'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);',
  },
  target: "node26",
  sourcemap: "linked",
  // `pg` works without its native part.
  external: ["bun:test", "pg-native"],
  nodePaths: [Deno.env.get("NODE_PATH")!],
  plugins: [ownModules, files],
  logLevel: "warning",
});
await esbuild.stop();
