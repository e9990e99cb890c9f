/**
 * HTTP is loaded at its first use, which may come while file descriptors have run out.
 *
 * @module
 */
import assert from "node:assert/strict";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { bundle, type Bundles } from "./bundle.ts";

const program = "tests/runtimes/descriptors_program";

let bundles: Promise<Bundles> | undefined;

Deno.test.afterAll(async () => await (await bundles)?.[Symbol.asyncDispose]());

for (const runtime of ["deno", "node26", "bun"]) {
  Deno.test({
    name:
      `HTTP recovers on ${runtime} after its first load found no file descriptor`,
    ignore: needs("sh") || runtime !== "deno" && needs(runtime),
  }, async () => {
    const command = await commandOf(runtime);
    assert.equal(await outputOf(command, "request"), "500 200\n");
    if (runtime === "deno") {
      // Deno takes another path once the first run has filled its cache. It can't start a first server without a descriptor.
      assert.equal(await outputOf(command, "request"), "500 200\n");
    } else {
      assert.equal(await outputOf(command, "server"), "refused 200\n");
    }
  });
}

Deno.test({
  name:
    "the first node of a process starts on Deno without a free file descriptor",
  ignore: needs("sh"),
}, async () => {
  const program = `
    import { startNode } from "rookery";
    // descriptors_program.ts says why.
    process.on("SIGTERM", () => process.exit(1));
    try {
      for (let i = 0; i < 10_000; i++) Deno.openSync("/dev/null");
    } catch {
      await using _ = await startNode({ topologies: {} });
      console.log("started");
    }`;
  // JavaScript needs no parser for its types, like a program that Deno finds in its cache.
  const command = [Deno.execPath(), "eval", "--ext=js", program];
  assert.equal(await outputOf(command, "node"), "started\n");
});

async function commandOf(runtime: string): Promise<string[]> {
  if (runtime === "deno") {
    return [Deno.execPath(), "run", "-A", `${program}.ts`];
  }
  const { folder } = await (bundles ??= bundle([`${program}.ts`]));
  return [whereIs(runtime)!, `${folder}/${program}.js`];
}

async function outputOf(command: string[], need: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command("sh", {
    args: [
      "-c",
      'ulimit -n 200; exec "$@"',
      "sh",
      ...command,
      need,
      `${freePort()}`,
    ],
    cwd: new URL("../../", import.meta.url),
    env: { NO_COLOR: "1", DENO_NO_UPDATE_CHECK: "1" },
    signal: AbortSignal.timeout(patienceMs),
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}
