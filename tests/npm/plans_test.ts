/**
 * Which versions of XState get planned steps, and that learning the version needs no permission and no entry in an import map.
 *
 * @module
 */
import assert from "node:assert/strict";
import config from "../../deno.json" with { type: "json" };
import { comparedVersions } from "../../src/xstate/plans/versions.ts";
import { locked } from "../support/locked.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";

const root = new URL("../../", import.meta.url);
const newest = locked(config.imports.xstate).split("@")[1]!;

/** Prints whether the last of many steps was planned. Only the stack shows that. */
const program = `
  import { reply, startNode } from "rookery";
  import { createMachine } from "xstate";
  Error.stackTraceLimit = 50;
  const isPlanned = () => new Error().stack.includes("plans/step.ts");
  await using node = await startNode({ topologies: {}, warnings: false });
  const actor = node.spawn("probe", createMachine({ on: { probe: { actions: reply(isPlanned) } } }));
  for (let at = 0; at < 200; at++) await actor.ask({ type: "probe" });
  await (await import("${root}src/xstate/plans/mod.ts")).isPlanningAllowed;
  console.log(await actor.ask({ type: "probe" }));`;

Deno.test("the XState of the lock file was compared", () => {
  assert(comparedVersions.includes(newest), `Compare ${newest}, and list it`);
});

const builds = [
  ...comparedVersions.map((version) => [version, "production"] as const),
  [newest, "development"] as const,
];

for (const [version, build] of someOf("compared builds", builds)) {
  Deno.test(`planned steps equal those of XState ${version} for ${build}`, async () => {
    const test = `import "${root}tests/oracle/steps_test.ts";`;
    const args = ["test", "--allow-all", `--conditions=${build}`];
    assert.match(await deno(args, test, version), /ok \| [1-9]\d* passed/);
  });
}

const run = ["run", "--allow-net", "--no-prompt"];

Deno.test("steps are planned with --allow-net alone", async () => {
  const imports = { "xstate/": `npm:/xstate@${newest}/` };
  assert.equal(await deno(run, program, newest, imports), "true\n");
});

Deno.test("XState takes all steps if an import map lacks its package.json", async () => {
  assert.equal(await deno(run, program, newest), "false\n");
});

Deno.test("XState takes all steps if its version wasn't compared", async () => {
  const version = newest.replace(/\d+$/, (patch) => `${Number(patch) + 1}`);
  const imports = {
    "xstate/package.json": `data:application/json,{"version":"${version}"}`,
  };
  assert.equal(await deno(run, program, newest, imports), "false\n");
});

/** Runs code with an import map of its own, and returns what it prints. */
async function deno(
  args: readonly string[],
  code: string,
  version: string,
  more: Readonly<Record<string, string>> = {},
): Promise<string> {
  const ours = Object.entries(config.imports).map(([name, target]) => [
    name,
    target.startsWith("./") ? new URL(target, root).href : locked(target),
  ]);
  const xstate = `npm:xstate@${version}`;
  const imports = { ...Object.fromEntries(ours), xstate, ...more };
  const cwd = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${cwd}/map.json`, JSON.stringify({ imports }));
    await Deno.writeTextFile(`${cwd}/main.js`, code);
    const options = ["--no-config", "--import-map=map.json", "--no-check"];
    const env = { NO_COLOR: "1", ROOKERY_SEEDS: isFullRun ? "2" : "1" };
    const { success, stdout, stderr } = await new Deno.Command(
      Deno.execPath(),
      { args: [...args, ...options, "main.js"], cwd, env },
    ).output();
    const text = new TextDecoder();
    assert(success, text.decode(stdout) + text.decode(stderr));
    return text.decode(stdout);
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}
