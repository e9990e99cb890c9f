/**
 * Builds the npm package, from the same sources as the JSR package:
 *
 *     deno task npm             from the root: writes dist/npm
 *     npm pack ./dist/npm       makes the tarball
 *
 * esbuild bundles the code and its dependencies, except XState and OpenTelemetry, which must be the program's own copies.
 * `deno pack` writes the type declarations.
 *
 * @module
 */
import * as esbuild from "esbuild";
import config from "../../deno.json" with { type: "json" };

const root = new URL("../../", import.meta.url);
const target = new URL("dist/npm/", root);

/** The names of the package's modules, and their sources. */
const modules = Object.entries(config.exports).map(([name, source]) => ({
  name,
  file: name === "." ? "index" : name.slice(2),
  source,
}));

/** The oldest version whose internals src/otp can use. tests/npm runs the tests of src/otp with it. */
const xstateMin = "5.22.1";

const manifest = {
  name: "rookery",
  version: config.version,
  description: "Runs XState actors in a cluster, with supervision",
  keywords: ["actor", "cluster", "erlang", "otp", "supervisor", "xstate"],
  license: config.license,
  type: "module",
  engines: { node: ">=22" },
  bin: { rookery: "rookery.js" },
  exports: Object.fromEntries(modules.map(({ name, file, source }) => [name, {
    types: source.replace("./", "./types/").replace(/\.ts$/, ".d.ts"),
    default: `./${file}.js`,
  }])),
  peerDependencies: { xstate: `^${xstateMin}`, pg: "^8.11.0" },
  // Only programs that keep durable actors in PostgreSQL need it.
  peerDependenciesMeta: { pg: { optional: true } },
  // The range includes old versions, because a newer copy than the program's ignores its exporter.
  dependencies: { "@opentelemetry/api": "^1.7.0" },
};

/** The code reads only these versions from deno.json. */
const onlyVersions: esbuild.Plugin = {
  name: "only-versions",
  setup(build) {
    const { version, imports: { xstate } } = config;
    const contents = JSON.stringify({ version, imports: { xstate } });
    build.onLoad({ filter: /\/deno\.json$/ }, () => ({
      contents,
      loader: "json",
    }));
  },
};

/** Where the bundles have the worker that uses SQLite, as seen from the code that they share. */
const sqliteWorker: esbuild.Plugin = {
  name: "sqlite-worker",
  setup(build) {
    build.onLoad({ filter: /\/sqlite_store\.ts$/ }, async ({ path }) => {
      const text = await Deno.readTextFile(path);
      const contents = text.replace(
        'new URL("./sqlite_worker.ts"',
        'new URL("../sqlite_worker.js"',
      );
      if (contents === text) throw new Error("The worker's path has changed");
      return { contents, loader: "ts" };
    });
  },
};

await Deno.remove(target, { recursive: true }).catch((error) => {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
});
await Deno.mkdir(target, { recursive: true });
const [bundled] = await Promise.all([bundle(), declare()]);
await write("package.json", `${JSON.stringify(manifest, undefined, 2)}\n`);
await write("rookery.js", '#!/usr/bin/env node\nimport "./command.js";\n');
await write("LICENSES.md", await licences(bundled));
for (const file of ["README.md", "CHANGELOG.md", "LICENSE"]) {
  await Deno.copyFile(new URL(file, root), new URL(file, target));
}

/** Bundles the code. Returns the names of the packages in it. */
async function bundle(): Promise<readonly string[]> {
  const { warnings, metafile } = await esbuild.build({
    absWorkingDir: root.pathname,
    entryPoints: {
      ...Object.fromEntries(modules.map(({ file, source }) => [file, source])),
      command: "main.ts",
      sqlite_worker: "src/durable/store/sqlite_worker.ts",
    },
    outdir: target.pathname,
    bundle: true,
    format: "esm",
    // Modules share their code, so that each class exists once.
    splitting: true,
    chunkNames: "shared/[name]-[hash]",
    platform: "node",
    // The other form of jsonc-parser can't be bundled.
    mainFields: ["module", "main"],
    target: "node22",
    // It would name functions anew each time they are created, which takes a third of the time of a call between actors.
    keepNames: false,
    sourcemap: true,
    legalComments: "none",
    external: Object.keys({
      ...manifest.peerDependencies,
      ...manifest.dependencies,
    }),
    nodePaths: [new URL("node_modules", import.meta.url).pathname],
    plugins: [onlyVersions, sqliteWorker],
    metafile: true,
  });
  await esbuild.stop();
  for (const map of Object.keys(metafile.outputs)) {
    if (map.endsWith(".map")) await dropBundles(new URL(map, root));
  }
  if (warnings.length > 0) throw new Error(warnings[0]!.text);
  const paths = Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.keys(inputs));
  const names = paths.map((path) =>
    /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1]
  );
  return [...new Set(names)].filter((name) => name !== undefined).sort();
}

/** Removes the inspector's page from a source map: nobody can read its compressed files. */
async function dropBundles(file: URL): Promise<void> {
  const map = JSON.parse(await Deno.readTextFile(file));
  map.sourcesContent = map.sourcesContent.map((text: string, at: number) =>
    map.sources[at].includes("/inspector/bundles/") ? null : text
  );
  await Deno.writeTextFile(file, JSON.stringify(map));
}

/** Writes the declarations of what the package exports. */
async function declare(): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    const tarball = `${folder}/package.tgz`;
    await run(Deno.execPath(), "pack", "--allow-dirty", "--output", tarball);
    await run("tar", "-xzf", tarball, "-C", folder);
    await copyDeclarations(`${folder}/package`, "types");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function copyDeclarations(from: string, to: string): Promise<void> {
  for await (const { name, isDirectory } of Deno.readDir(from)) {
    if (isDirectory) await copyDeclarations(`${from}/${name}`, `${to}/${name}`);
    else if (name.endsWith(".d.ts")) {
      const text = await Deno.readTextFile(`${from}/${name}`);
      // Projects for older versions of JavaScript lack the type.
      const needed = /\b(Async)?Disposable\b/.test(text)
        ? '/// <reference lib="esnext.disposable" />\n'
        : "";
      await write(`${to}/${name}`, needed + text);
    }
  }
}

/** The licences of the packages that are part of the bundles. */
async function licences(names: readonly string[]): Promise<string> {
  const texts = names.map(async (name) => {
    const folder = new URL(`node_modules/${name}/`, import.meta.url);
    const files = [...Deno.readDirSync(folder)].map(({ name }) => name);
    const file = files.find((file) => /^licen[cs]e/i.test(file));
    if (file === undefined) throw new Error(`${name} has no licence`);
    return `## ${name}\n\n${await Deno.readTextFile(new URL(file, folder))}`;
  });
  const page = new URL("src/inspector/bundles/LICENSES.md", root);
  return [
    "# Licences of the packages that this one contains",
    ...await Promise.all(texts),
    `## The inspector's page\n\n${await Deno.readTextFile(page)}`,
  ].join("\n\n");
}

async function run(program: string, ...args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(program, {
    args,
    cwd: root,
    stdout: "null",
    stderr: "piped",
  }).output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
}

async function write(path: string, text: string): Promise<void> {
  const file = new URL(path, target);
  await Deno.mkdir(new URL(".", file), { recursive: true });
  await Deno.writeTextFile(file, text);
}
