/**
 * The cost of actors, groups, members and so on grows linearly with their number.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Loads and checks the dependencies of the program that the test runs.
import type {} from "./measure.ts";

Deno.test("for 4 times as much work, no block of code runs more than 8 times as often", async (test) => {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--quiet",
      "--no-check",
      "--allow-all",
      // V8 doesn't count optimised and cached code.
      "--v8-flags=--no-opt,--no-maglev",
      "--no-code-cache",
      fileURLToPath(new URL("measure.ts", import.meta.url)),
    ],
  }).output();
  const text = new TextDecoder();
  assert.ok(success, text.decode(stderr));
  const { copies, pairs, ...growing }: Record<string, readonly string[]> = JSON
    .parse(
      text.decode(stdout),
    );
  assert.deepEqual(copies, [
    "256 → 4096 elements: tests/cost/control.ts copies",
  ]);
  assert.match(pairs!.join(), /^256 → 4096: tests\/cost\/control\.ts [^→]*$/);
  for (const [name, blocks] of Object.entries(growing)) {
    await test.step(name, () => assert.deepEqual(blocks, []));
  }
});
