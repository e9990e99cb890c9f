/**
 * Runs files of tests on Node or Bun, without the exceptions, and reports as `deno test` does. Unlike Deno, it finds no leaks.
 * The runtimes' own runners would fail on the rejections that Rookery ignores.
 *
 * @module
 */
import process from "node:process";
import { format } from "node:util";
import * as fc from "fast-check";
import { propertySeed } from "../support/sim_scenario.ts";
import { takeTests } from "./deno_api.ts";
import { exceptionOf, exceptionsHere } from "./exceptions.ts";

export interface RunOptions {
  /** Whether the files are bundles, as in units_test.ts, and not the sources. */
  readonly isBundled: boolean;
  /** Selects the files to run. The others are only loaded, to check the exceptions. Default: all. */
  readonly places?: RegExp;
  /** Selects tests by their name. Default: all. */
  readonly names?: RegExp;
  /** Whether `files` are all unit tests, so that the exceptions must be a small part of them. */
  readonly hasAllFiles?: boolean;
}

// Deno checks the same properties more often.
fc.configureGlobal({ numRuns: 10, seed: propertySeed });

/** Tests replace these. */
const { setTimeout, clearTimeout } = globalThis;
const write = process.stdout.write.bind(process.stdout);

/** Deno has no limit. This one is for tests that hang. With all its seeds, one test can take over ten minutes. */
const patienceMs = process.env.ROOKERY_SEEDS === "all" ? 3_600_000 : 600_000;

/** The largest part of the tests that may be exceptions. */
const exceptionsMax = 0.05;

const counts = { passed: 0, failed: 0, ignored: 0 };

/** The name of the test or hook that is running. */
let running: string | undefined;

/**
 * Ends the process, with the code 1 if a test has failed.
 *
 * @param files Functions that load the files, by the paths of their sources.
 */
export async function run(
  files: Readonly<Record<string, () => Promise<unknown>>>,
  { isBundled, places = /^/, names = /^/, hasAllFiles = false }: RunOptions,
): Promise<never> {
  // An uncaught error ends the process, and so does a promise that nothing can settle.
  process.on("exit", () => running && log(`Ended during: ${running}`));
  const exceptions = exceptionsHere(isBundled);
  const suites = [];
  for (const [file, load] of Object.entries(files)) {
    await load();
    const { tests, ...hooks } = takeTests();
    const all = tests.map((test) => ({
      ...test,
      exception: exceptionOf(exceptions, file, test.name),
    }));
    suites.push({ file, tests: all, ...hooks });
  }

  for (const { file, tests, before, after } of suites) {
    const chosen = tests.filter(({ name }) => names.test(name));
    if (!places.test(file) || chosen.length === 0) continue;
    log(`running ${chosen.length} tests from ${file}`);
    for (const hook of before) await passes(`beforeAll of ${file}`, hook);
    for (const { name, ignore, exception, run } of chosen) {
      const startedAtMs = performance.now();
      if (ignore || exception) {
        counts.ignored++;
        log(`${name}${ignore ? "" : " [needs Deno]"} ... ignored`);
      } else if (await passes(name, run)) {
        counts.passed++;
        log(
          `${name} ... ok (${Math.round(performance.now() - startedAtMs)}ms)`,
        );
      }
    }
    for (const hook of after) await passes(`afterAll of ${file}`, hook);
  }

  const found = suites.flatMap(({ tests }) => tests)
    .map(({ exception }) => exception);
  for (
    const { place, tests } of exceptions.filter((it) => !found.includes(it))
  ) {
    if (place in files || hasAllFiles && place.endsWith("/")) {
      fail(`the exception ${tests ?? ""} for ${place}`, "It matches no test");
    }
  }
  const excepted = found.filter((exception) => exception !== undefined).length;
  if (hasAllFiles && excepted > exceptionsMax * found.length) {
    fail("few exceptions", `${excepted} of ${found.length} tests are excepted`);
  }

  const summary = Object.entries(counts).map(([name, n]) => `${n} ${name}`);
  log([counts.failed > 0 ? "FAILED" : "ok", ...summary].join(" | "));
  await new Promise((written) => write("\n", written));
  process.exit(counts.failed > 0 ? 1 : 0);
}

/** Calls a test or a hook, and reports its failure. */
async function passes(name: string, fn: () => unknown): Promise<boolean> {
  const late = Promise.withResolvers<never>();
  const hangs = () => late.reject(new Error(`No end after ${patienceMs} ms`));
  const timer = setTimeout(hangs, patienceMs);
  timer.unref();
  running = name;
  try {
    await Promise.race([fn(), late.promise]);
    return true;
  } catch (error) {
    fail(name, error);
    return false;
  } finally {
    running = undefined;
    clearTimeout(timer);
  }
}

function log(value: unknown): void {
  write(`${format(value)}\n`);
}

function fail(name: string, error: unknown): void {
  counts.failed++;
  log(`${name} ... FAILED`);
  log(error);
}
