import assert from "node:assert/strict";
import { needs, whereIs } from "../support/needs.ts";
import { someOf } from "../support/sim_scenario.ts";
import { inSoak } from "../support/soak.ts";
import { bundle } from "./bundle.ts";

const program = "tests/tour/run_program.ts";
const runtimes = ["node26", "bun"];

// In the gate, tests/tour/cluster_test.ts checks that a run depends only on its seed and steps.
Deno.test(
  inSoak({
    name: "the same seed gives the same events in Deno, Node and Bun",
    ignore: needs(...runtimes),
  }),
  async () => {
    await using bundles = await bundle([program]);
    const bundled = `${bundles.folder}/${program.replace(/ts$/, "js")}`;
    const here = await printed(
      Deno.execPath(),
      "run",
      "-A",
      "--no-check",
      program,
    );
    assert.match(here, /^[\da-f]{16}\n$/);
    for (const runtime of someOf("tour", runtimes)) {
      assert.equal(await printed(whereIs(runtime)!, bundled), here, runtime);
    }
  },
);

async function printed(program: string, ...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, {
    args,
    cwd: new URL("../../", import.meta.url),
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}
