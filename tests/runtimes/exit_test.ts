/**
 * An event that a script sends just before it exits either arrives, or the script warns of its loss.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { bundle } from "./bundle.ts";

const program = "exit_node";

/** The arguments of a script, and whether all its events must arrive. */
const scripts = [
  [["10"], true],
  [["10", "tick", "10", "tick", "10", "tick", "10"], false],
  [["100000"], false],
] as const;

Deno.test({
  name: "an exit loses no event in silence",
  ignore: needs("node22", "bun"),
}, async (t) => {
  await using bundles = await bundle([`tests/runtimes/${program}.ts`]);
  const epmdPort = `${freePort()}`;
  const source = fileURLToPath(import.meta.resolve(`./${program}.ts`));
  const commandOf = (runtime: string): string[] =>
    runtime === "deno"
      ? [Deno.execPath(), "run", "--no-check", "--allow-net", source]
      : [whereIs(runtime)!, `${bundles.folder}/tests/runtimes/${program}.js`];

  for (const transport of ["tls", "plain"]) {
    await using host = new RunningProcess(
      [...commandOf("deno"), epmdPort, transport, transport],
    );
    await host.waitFor(/^ready$/);
    for (const runtime of ["deno", "node22", "bun"]) {
      await t.step(`${runtime}, ${transport}`, async () => {
        for (const [at, [steps, mustArrive]] of scripts.entries()) {
          const name = `${runtime}${at}`;
          const [command, ...args] = commandOf(runtime);
          const { code, stderr } = await new Deno.Command(command!, {
            args: [...args, epmdPort, name, transport, ...steps],
          }).output();
          const warning = new TextDecoder().decode(stderr);
          assert.equal(code, 0, warning);
          await host.waitFor((line) => line === `${name}@127.0.0.1 is down`);
          const arrived = host.lines.filter((line) => line === name).length;
          const sent = steps.filter((step) => step !== "tick").length;
          if (mustArrive) assert.deepEqual([arrived, warning], [sent, ""]);
          else if (arrived < sent) {
            assert.match(warning, /@127\.0\.0\.1 .* node\.stop\(\)/, name);
          }
        }
      });
    }
  }
});
