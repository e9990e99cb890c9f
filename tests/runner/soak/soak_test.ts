import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { pathToFileURL } from "node:url";
import { needs } from "../../support/needs.ts";
import { testFiles } from "../files.ts";
import type { Result } from "../jobs.ts";
import { deno } from "../run_deno.ts";
import type { Job } from "../tiers.ts";
import { fullJobs, shortJobs } from "./jobs.ts";
import { Progress } from "./progress.ts";
import { runRound } from "./round.ts";

const soak = ["run", "--allow-all", "tests/soak.ts"];
const noRecord = { has: () => false, add() {} };

Deno.test("a full round has every file with all seeds, the longest forms, and Node", () => {
  const files = testFiles(), jobs = fullJobs(files);
  assert(
    jobs.every(({ env }) =>
      env?.ROOKERY_SEEDS === "all" || env?.ROOKERY_MACHINES
    ),
  );
  assert.equal(new Set(jobs.map(({ name }) => name)).size, jobs.length);
  assert.deepEqual(
    new Set(jobs.flatMap(({ paths, isOnNode }) => isOnNode ? [] : paths)),
    new Set(files.map(({ path }) => path)),
  );
  const countWith = (name: string) =>
    jobs.filter(({ env }) => env?.[name]).length;
  assert.deepEqual(
    ["LOAD_SECONDS", "KILL_SECONDS", "ROLLING", "RUNTIMES", "MACHINES"]
      .map((name) => countWith(`ROOKERY_${name}`)),
    [1, 2, 1, 1, 40],
  );
  assert(
    jobs.some(({ paths, isOnNode }) =>
      isOnNode && paths.includes("tests/chaos/bank_test.ts")
    ),
  );
});

Deno.test("a short round has every trial and simulation, and no round has fixed seeds", async () => {
  const files = testFiles();
  const paths = shortJobs(files).flatMap(({ paths }) => paths);
  for (const { path } of files) {
    if (/trial|^tests\/(sim|programs)\//.test(path)) {
      assert(paths.includes(path), path);
    }
  }
  assert(!paths.includes("tests/wire/secret_test.ts"));
  const [{ job }] = await round([jobAt("a")], "text") as [Result];
  const program = `
    import { sceneSeed, seedsOf } from "./tests/support/sim_scenario.ts";
    console.log(Math.min(sceneSeed, ...seedsOf("a name", { count: 2 })) + "");`;
  const { out } = await deno(["eval", program], { ...job.env });
  assert(Number(out) > 2, out);
  assert.equal(job.env?.ROOKERY_SEEDS_FROM, "text");
});

Deno.test("the seeds decide the order, and the bank runs first and alone", async () => {
  const bank = "tests/chaos/bank_test.ts";
  const jobs = [..."abcdefgh", bank].map(jobAt);
  const orderWith = async (seeds: string) => {
    const steps: string[] = [];
    const run = async (job: Job) => {
      steps.push(job.name);
      const result = await ended(job);
      if (job.name === bank) steps.push("end");
      return result;
    };
    await round(jobs, seeds, { run });
    assert.deepEqual(steps.slice(0, 2), [bank, "end"]);
    return steps;
  };
  assert.deepEqual(await orderWith("one"), await orderWith("one"));
  assert.notDeepEqual(await orderWith("one"), await orderWith("other"));
});

Deno.test("no job starts after the time is up, and a failure counts all the same", async () => {
  let started = 0;
  const results = await round([..."abc"].map(jobAt), "text", {
    run: (job: Job) => (started++, ended(job, 1)),
    hasTime: () => started === 0,
  });
  assert.deepEqual(results.map(({ failed }) => failed), [1]);
});

Deno.test(
  "a resumed round repeats a job that failed, or whose file, filter, seeds or product have changed",
  { ignore: needs("git") },
  async () => {
    using stack = new DisposableStack();
    const cwd = Deno.makeTempDirSync(), root = pathToFileURL(`${cwd}/`);
    stack.defer(() => Deno.removeSync(cwd, { recursive: true }));
    const write = (path: string) =>
      Deno.writeTextFileSync(`${cwd}/${path}`, "changed");
    execFileSync("git", ["init", "--quiet"], { cwd });
    Deno.mkdirSync(`${cwd}/tests`);
    Deno.writeTextFileSync(`${cwd}/.gitignore`, "dist/");
    const runs = async (
      { failed = 0, output = "", filter = "", seeds = "one" } = {},
    ) => {
      const results = await round([jobAt("tests/a.ts")], seeds, {
        passes: new Progress(root, filter).roundWith(seeds),
        run: (job: Job) => ended(job, failed, output),
      });
      return results.length > 0;
    };
    assert.equal(new Progress(root, "").lastSeeds(), undefined);
    assert(await runs({ failed: 1 }));
    assert.equal(new Progress(root, "").lastSeeds(), "one");
    assert(await runs({ output: "Skipping the tests that need erl\n" }));
    assert(await runs());
    write("tests/b.ts");
    write("README.md");
    assert(!await runs());
    assert(await runs({ filter: "a name" }));
    for (const path of ["tests/a.ts", "mod.ts"]) {
      write(path);
      assert.deepEqual([await runs(), await runs()], [true, false], path);
    }
    assert(await runs({ seeds: "other" }));
    assert.equal(new Progress(root, "").lastSeeds(), "other");
  },
);

Deno.test("the soak takes paths, and gives each round new seeds", async () => {
  const args = [...soak, "--short", "tests/sim/random_test.ts"];
  const once = await deno(args, { ROOKERY_SEEDS_FROM: "given" });
  assert.equal(once.code, 0, once.err);
  assert.match(once.out, /^Round with \w+=given\n.*: 1 of 1\n[1-9]\d* passed/);
  const { code, out } = await deno([...args, "--minutes", "0.02"]);
  const rounds = out.match(/^Round with .*/gm)!;
  assert.deepEqual([code, new Set(rounds).size], [0, rounds.length]);
});

Deno.test("the soak fails with a job and prints its replay, and names a missing program", async () => {
  const trial = "tests/interop/lan_trial_test.ts";
  const args = [...soak, "--short", trial, "tests/sim/random_test.ts"];
  const failed = await deno(args, { PATH: "", ROOKERY_REQUIRE: "all" });
  assert.equal(failed.code, 1);
  assert.match(failed.out, /\n[1-9]\d* passed, 1 failed\n$/);
  assert.match(failed.err, /^Replay: .*SEEDS_FROM=\S+ .*lan_trial_test\.ts$/m);
  const skipped = await deno(args, { PATH: "", ROOKERY_REQUIRE: "" });
  assert.equal(skipped.code, 0, skipped.err);
  assert.match(skipped.out, /^Skipped for lack of: .*\bip\b/m);
});

Deno.test("the soak fails if it is given nothing to do", async () => {
  for (
    const [args, error] of [
      [["tests/nowhere"], /tests\/nowhere has no test files/],
      [["--minutes", "soon"], /give a number above 0/],
      [["--short", "--resume"], /doesn't work with --short/],
      [["--short", "tests/wire/secret_test.ts"], /no test has run/],
    ] as const
  ) {
    const { code, err } = await deno([...soak, ...args]);
    assert.notEqual(code, 0);
    assert.match(err, error);
  }
});

function round(jobs: Job[], seeds: string, changes = {}) {
  const defaults = { passes: noRecord, run: ended, hasTime: () => true };
  return runRound(jobs, { seeds, ...defaults, ...changes });
}

function jobAt(name: string): Job {
  return { name, tier: "rest", paths: [name] };
}

function ended(job: Job, failed = 0, output = ""): Promise<Result> {
  const cpu = { own: 1, children: 0 };
  const counts = { passed: 3, failed, skipped: 0 };
  return Promise.resolve({ job, seconds: 1, cpu, output, ...counts });
}
