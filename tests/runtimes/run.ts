/**
 * Runs files of tests with the runner of Node or Bun, without the exceptions.
 *
 * @module
 */
import "./built_ins.ts";
import assert from "node:assert/strict";
import fc from "fast-check";
import { propertySeed } from "../support/sim_scenario.ts";
import { takeTests } from "./deno_api.ts";
import { exceptionOf, exceptionsHere } from "./exceptions.ts";

// Deno checks the same properties more often.
fc.configureGlobal({ numRuns: 10, seed: propertySeed });

/** Tests of the command line replace it. */
const { log } = console;

/** Deno has no limit. This one is for tests that hang. */
const patienceMs = 600_000;

/** The largest part of the tests that may be exceptions. */
const exceptionsMax = 0.05;

/**
 * @param files Functions that load the files, by the paths of their sources.
 * @param places Selects the files to run. The others only count.
 * @param hasAllFiles Otherwise, the exceptions for other files may match no test.
 */
export async function run(
  files: Readonly<Record<string, () => Promise<unknown>>>,
  places: RegExp,
  hasAllFiles: boolean,
): Promise<void> {
  const suites = [];
  for (const [file, load] of Object.entries(files)) {
    await load();
    const { tests, ...hooks } = takeTests();
    const all = tests.map((test) => ({
      ...test,
      exception: exceptionOf(file, test.name),
    }));
    suites.push({ file, tests: all, ...hooks });
  }
  const runner = await runnerHere();
  let awaited = 0;
  for (const { file, tests, before, after } of suites) {
    if (!places.test(file)) continue;
    runner.describe(file, () => {
      for (const hook of before) runner.before(hook);
      for (const hook of after) runner.after(hook);
      for (const { name, ignore, exception, run } of tests) {
        const skip = ignore || exception !== undefined;
        if (!skip) awaited++;
        runner.test(name, skip, async () => {
          await run();
          awaited--;
        });
      }
    });
  }
  const found = suites.flatMap(({ tests }) => tests)
    .map(({ exception }) => exception);
  runner.test("all tests ran, with few exceptions", false, async () => {
    await Promise.resolve();
    assert.equal(awaited, 0, `${awaited} tests didn't pass`);
    const unused = exceptionsHere
      .filter(({ place }) => hasAllFiles || places.test(place))
      .filter((each) => !found.includes(each));
    assert.deepEqual(unused, [], "these exceptions match no test");
    const count = found.filter((exception) => exception !== undefined).length;
    const part = `${count} of ${found.length} tests are exceptions`;
    assert(count <= exceptionsMax * found.length, part);
    log(part);
  });
}

async function runnerHere() {
  if ("Bun" in globalThis) {
    const { describe, test, beforeAll, afterAll } = await import(
      "bun:test" as string
    );
    return {
      describe,
      before: (hook: () => unknown) => beforeAll(hook, patienceMs),
      after: (hook: () => unknown) => afterAll(hook, patienceMs),
      test: (name: string, skip: boolean, fn: () => Promise<void>) =>
        (skip ? test.skip : test)(name, fn, patienceMs),
    };
  }
  const { describe, test, before, after } = await import("node:test");
  return {
    describe,
    before,
    after,
    test: (name: string, skip: boolean, fn: () => Promise<void>) =>
      void test(name, { skip, timeout: patienceMs }, fn),
  };
}
