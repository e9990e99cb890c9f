/**
 * Checks the types of the inspector's page and of the tour, with all of Rookery that they import. TypeScript 7 does that in a
 * quarter of the time of `deno check`. The two compilers differ in a few cases, so after an error Deno's decides.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync } from "node:fs";
import { basename } from "node:path";
import { filesUnder, root } from "./architecture/source.ts";

const pages = ["docs/tour/page", "src/inspector/page"];

/** Its deno.json names the compiler and Node's types. */
const compiler = "tests/support/typescript";

/** What Deno sets, besides the options in a deno.json. */
const denoOptions = {
  allowImportingTsExtensions: true,
  allowJs: true,
  isolatedModules: true,
  module: "preserve",
  moduleDetection: "force",
  noEmit: true,
  skipLibCheck: true,
  target: "esnext",
  types: ["node"],
  typeRoots: [`${compiler}/node_modules/@types`],
};

/** Deno accepts a package without types. */
const untypedPackage = "TS7016";

// TypeScript needs a `node_modules` in the root, where it would affect tests.
const copy = await Deno.makeTempDir();
try {
  fillCopy();
  for (const page of pages.filter(hasErrors)) {
    const { success } = await new Deno.Command(Deno.execPath(), {
      args: ["check", "--quiet", "--frozen"],
      cwd: new URL(page, root),
    }).spawn().status;
    if (!success) Deno.exitCode = 1;
  }
} finally {
  await Deno.remove(copy, { recursive: true });
}

function fillCopy(): void {
  const files = ["deno.json", "deno.lock", "main.ts", "mod.ts", "package.json"];
  for (const path of ["actors", "docs", "src", compiler, ...files]) {
    cpSync(new URL(path, root), `${copy}/${path}`, {
      recursive: true,
      filter: (from) => !["node_modules", "dist"].includes(basename(from)),
    });
  }
  for (const folder of [".", compiler, ...pages]) {
    const options = ["--quiet", "--frozen", "--node-modules-dir=auto"];
    execFileSync(Deno.execPath(), ["install", ...options], {
      cwd: `${copy}/${folder}`,
    });
  }
  Deno.writeFileSync(
    `${copy}/deno.d.ts`,
    execFileSync(Deno.execPath(), ["types"], { maxBuffer: Infinity }),
  );
  Deno.writeTextFileSync(`${copy}/wrong.ts`, 'export const n: number = "";');
}

function hasErrors(page: string): boolean {
  const { compilerOptions: own } = JSON.parse(
    Deno.readTextFileSync(`${copy}/${page}/deno.json`),
  );
  const lib = own.lib.filter((name: string) => name !== "deno.ns");
  const files = [".ts", ".tsx"].flatMap((end) => filesUnder([page], end));
  Deno.writeTextFileSync(
    `${copy}/tsconfig.json`,
    JSON.stringify({
      files: ["deno.d.ts", "wrong.ts", ...files],
      compilerOptions: { ...denoOptions, ...own, lib },
    }),
  );
  const tsc = `${compiler}/node_modules/typescript/bin/tsc`;
  const { stdout, stderr } = spawnSync(
    Deno.execPath(),
    ["run", "--allow-all", "--no-config", tsc, "--singleThreaded"],
    {
      cwd: copy,
      // Garbage collection would take a third of the time.
      env: { ...Deno.env.toObject(), GOGC: "400" },
      encoding: "utf8",
      maxBuffer: Infinity,
    },
  );
  const errors = (stdout.match(/^.*error TS\d+/gm) ?? [])
    .filter((error) => !error.endsWith(untypedPackage));
  // A syntax error ends the compiler before it finds the planted one.
  const others = errors.filter((error) => !error.startsWith("wrong.ts"));
  assert(errors.length > 0, `TypeScript missed an error:\n${stdout}${stderr}`);
  return others.length > 0;
}
