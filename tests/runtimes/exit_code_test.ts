import assert from "node:assert/strict";
import { needs, whereIs } from "../support/needs.ts";
import { sampleOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";

const program = "tests/runtimes/exit_code_program";

async function codeOf(runtime: string, ...args: string[]) {
  const { code, stdout, stderr } = await new Deno.Command(runtime, {
    args,
    cwd: new URL("../../", import.meta.url),
    signal: AbortSignal.timeout(180_000),
  }).output();
  const [out, err] = [stdout, stderr].map((it) => new TextDecoder().decode(it));
  assert.equal(out, "the loop has ended\n", err);
  return code;
}

for (
  const [reaction, code] of sampleOf(
    "reactions",
    Object.entries({
      "ignores it": 1,
      "stops first": 0,
      "handles it": 0,
      "starts another": 0,
      "sets a code": 7,
    }),
    2,
  )
) {
  Deno.test(`when its node fails, a program that ${reaction} exits with ${code}`, async () => {
    const args = ["run", "--allow-net", `${program}.ts`, reaction];
    assert.equal(await codeOf(Deno.execPath(), ...args), code);
  });
}

Deno.test({
  name:
    "a program that ignores its node's failure exits with 1 on Node and Bun",
  ignore: needs("node26", "bun"),
}, async () => {
  await using bundles = await bundle([`${program}.ts`]);
  const file = `${bundles.folder}/${program}.js`;
  assert.equal(await codeOf(whereIs("node26")!, file), 1);
  assert.equal(await codeOf(whereIs("bun")!, "--no-install", file), 1);
});
