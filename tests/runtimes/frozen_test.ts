import assert from "node:assert/strict";
import { needs, whereIs } from "../support/needs.ts";
import { bundle } from "./bundle.ts";

const program = "tests/runtimes/frozen_program";

Deno.test({
  name: "the watch for loops of asks survives the fake timers of Node and Bun",
  ignore: needs("node26", "bun"),
}, async () => {
  await using bundles = await bundle([`${program}.ts`]);
  const run = async (runtime: string, way: string) => {
    const child = new Deno.Command(whereIs(runtime)!, {
      args: [`${bundles.folder}/${program}.js`, way],
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const [{ code }, out, err] = await Promise.all([
      child.status,
      new Response(child.stdout).text(),
      new Response(child.stderr).text(),
    ]);
    return `${out}${err}exit ${code}`;
  };
  assert.deepEqual(
    await Promise.all([
      run("node26", "blocks"),
      run("node26", "pauses after fake timers"),
      run("bun", "jumps"),
    ]),
    [
      "frozen: true, then false\nexit 0",
      "frozen: false\nexit 0",
      "frozen: false, timers: 0\nexit 0",
    ],
  );
});
