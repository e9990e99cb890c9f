/**
 * Makes the type declarations of the npm package.
 *
 * TypeScript writes declarations for every source file. Most are internal, and import packages that users don't have,
 * so only those that the package's exports refer to are kept.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { modules } from "./manifest.ts";
import { prune } from "./prune.ts";

/** The text of each declaration file, by its path from `root`. */
export async function declarations(
  root: URL,
): Promise<ReadonlyMap<string, string>> {
  const folder = await Deno.makeTempDir();
  try {
    const sources = modules.map(({ source }) => posix.normalize(source));
    const errors = await emit(fileURLToPath(root), sources, folder);
    const pruned = prune(sources, (source) => {
      const file = join(folder, source.replace(/\.ts$/, ".d.ts"));
      if (existsSync(file)) return Deno.readTextFileSync(file);
      throw new Error(`TypeScript can't declare ${source}:\n${errors}`);
    });
    return new Map([...pruned].map(([source, text]) => [
      source.replace(/\.ts$/, ".d.ts"),
      // Projects for older versions of JavaScript lack these types.
      /\b(Async)?Disposable\b|\bSymbol\.(dispose|asyncDispose)\b/.test(text)
        ? `/// <reference lib="esnext.disposable" />\n${text}`
        : text,
    ]));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/**
 * Runs TypeScript without a type check, which `deno task check` does. Returns its errors. It skips a file with a type that
 * it can't write down, which matters only if an export refers to that file.
 */
async function emit(
  root: string,
  sources: readonly string[],
  outDir: string,
): Promise<string> {
  const packages = join(import.meta.dirname!, "node_modules");
  const project = join(outDir, "tsconfig.json");
  await Deno.writeTextFile(
    project,
    JSON.stringify({
      files: sources.map((source) => join(root, source)),
      compilerOptions: {
        noCheck: true,
        declaration: true,
        emitDeclarationOnly: true,
        allowImportingTsExtensions: true,
        noUncheckedIndexedAccess: true,
        module: "preserve",
        target: "esnext",
        paths: { "*": [join(packages, "*")] },
        rootDir: root,
        outDir,
      },
    }),
  );
  const tsc = join(packages, "typescript/bin/tsc");
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", tsc, "--singleThreaded", "--project", project],
    // Garbage collection would take a third of the time.
    env: { GOGC: "400" },
  }).output();
  return [stdout, stderr].map((it) => new TextDecoder().decode(it)).join("");
}
