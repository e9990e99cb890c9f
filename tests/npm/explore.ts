/**
 * Runs `explore` under each test runner, from the installed package and from the sources. tests/std has `@std/testing`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { root } from "../architecture/source.ts";
import { bundle } from "../runtimes/bundle.ts";
import { needs, whereIs } from "../support/needs.ts";
import { inFullRun, isFullRun, someOf } from "../support/sim_scenario.ts";

interface Runner {
  readonly command: readonly [program: string, ...args: string[]];
  /** Defines `test`, `equal`, and `fakeTimers` if the runner has any. */
  readonly prelude: string;
}

const program = "tests/npm/explore_program.ts";

/** Fake timers can also stop the runner's own timeout, so its process gets this one too. */
const timeoutMs = 300_000;

const withExpect = (module: string): string => `
  import { expect, test, vi } from "${module}";
  const equal = (actual, expected) => expect(actual).toBe(expected);
  const fakeTimers = () => vi.useFakeTimers();`;

const runners: Readonly<Record<string, Runner>> = {
  "Deno.test without permissions": {
    command: ["deno", "test", "--no-check", "--no-prompt"],
    prelude: `import { equal } from "node:assert/strict";
      const { test } = Deno, fakeTimers = undefined;`,
  },
  "node:test": {
    command: ["node26", "--test"],
    prelude: `import { equal } from "node:assert/strict";
      import { mock, test } from "node:test";
      const fakeTimers = () => mock.timers.enable();`,
  },
  Vitest: {
    command: [
      "node26",
      "../node_modules/.bin/vitest",
      "run",
      `--testTimeout=${timeoutMs}`,
    ],
    prelude: withExpect("vitest"),
  },
  Bun: {
    command: ["bun", "test", `--timeout=${timeoutMs}`],
    prelude: withExpect("bun:test"),
  },
};

/** @param installed Resolves to a project with the package and Vitest. */
export function testExplore(installed: () => Promise<string>): void {
  const ignore = needs("git", "npm", "node26", "bun");

  Deno.test("explore works from the package", { ignore }, async (test) => {
    const cwd = await Deno.makeTempDir({ dir: await installed() });
    await Deno.copyFile(new URL(program, root), `${cwd}/program.mts`);
    for (const [name, runner] of someOf("explore", Object.entries(runners))) {
      await test.step(name, () => run(runner, cwd, "./program.mts"));
    }
  });

  // The gate has one of the runners with the package, and tests/explore runs the sources on Deno.
  Deno.test({
    ...inFullRun("explore works from the sources"),
    ignore: !isFullRun || ignore,
  }, async (test) => {
    const cwd = await Deno.makeTempDir({ dir: await installed() });
    // Only Deno reads the import map.
    await using bundles = await bundle([program]);
    // In any other folder, Vitest would spend seconds on compiling the bundle again.
    const folder = `${cwd}/node_modules/sources`;
    cpSync(bundles.folder, folder, { recursive: true });
    await Deno.writeTextFile(`${folder}/package.json`, '{ "type": "module" }');
    const bundled = `sources/${program.replace(/ts$/, "js")}`;
    const config = `--config=${fileURLToPath(new URL("deno.json", root))}`;
    for (const [name, runner] of Object.entries(runners)) {
      await test.step(
        name,
        () =>
          runner.command[0] === "deno"
            ? run(runner, cwd, new URL(program, root).href, config)
            : run(runner, cwd, bundled),
      );
    }
  });
}

/** Writes a test file that imports the searches from `module`, and runs it. */
function run(
  { command: [name, ...args], prelude }: Runner,
  cwd: string,
  module: string,
  ...flags: string[]
): void {
  const file = "./explore.test.mjs";
  Deno.writeTextFileSync(
    `${cwd}/${file}`,
    `${prelude}
    import * as searches from ${JSON.stringify(module)};
    test("a bug and its twin", () => searches.findsBugAndPassesTwin(equal));
    test("an assertion in a fake", () => searches.reportsAssertionInFake(equal));
    if (fakeTimers) test("fake timers", () => {
      fakeTimers();
      return searches.worksOrRefuses(equal);
    });`,
  );
  const path = name === "deno" ? Deno.execPath() : whereIs(name)!;
  const { status, stdout, stderr } = spawnSync(
    path,
    [...args, ...flags, file],
    { cwd, encoding: "utf8", timeout: timeoutMs },
  );
  assert.equal(status, 0, stdout + stderr);
}
