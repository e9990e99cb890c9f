/**
 * Events that a script sends just before it exits arrive. If the system has no room for them, the script warns of their loss.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { someOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";

const program = "exit_node";

const tooLarge = "12x1000000";

/** The steps of each script. Bun doesn't end after `throw`, while the script awaits a promise. */
const scripts = [
  "10 tick 10 tick 10 microtask 10",
  "10 immediate 10 timer 10 immediate 10",
  "100000 tick 500x10",
  "10 tick 100000 tick 10 reject",
  "10 tick 100000 tick 10 throw",
  tooLarge,
];

/** Deno has no event for an exit after an error, so its listeners must show whether the process goes on. */
const denoScripts = [
  "durable 10 tick 100000 tick 10 reject",
  "durable 10 tick 100000 tick 10 throw",
  "durable 100000 harmless ask 100000 handled ask 10",
  "logs 10 tick 100000 tick 10 throw",
  "logs 10 tick 100000 tick 10 reject",
  "100000 survives ask 10",
];

/** The gate runs the first script, `tooLarge`, and a third of the others. */
const thirds = someOf("exits", [0, 1, 2]);

Deno.test({
  name: "events that are sent just before an exit arrive, or the script warns",
  ignore: needs("node26", "bun"),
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
    for (const runtime of ["deno", ...someOf("exiting", ["node26", "bun"])]) {
      await t.step(`${runtime}, ${transport}`, async () => {
        const all = runtime === "deno" ? scripts.concat(denoScripts) : scripts;
        for (const [at, script] of all.entries()) {
          if (at > 0 && script !== tooLarge && !thirds.includes(at % 3)) {
            continue;
          }
          if (runtime === "bun" && script.endsWith("throw")) continue;
          // Plain text is written at once, however the script ends.
          if (transport === "plain" && at > 0 && script !== tooLarge) continue;
          const name = `${runtime}${at}`, steps = script.split(" ");
          const [command, ...args] = commandOf(runtime);
          const { code, stderr } = await new Deno.Command(command!, {
            args: [...args, epmdPort, name, transport, ...steps],
          }).output();
          const errors = new TextDecoder().decode(stderr);
          assert.equal(code, /reject|throw/.test(script) ? 1 : 0, errors);
          const line = await host.waitFor((it) => it.startsWith(`${name}@`));
          const hasWarned = /@127\.0\.0\.1 .* node\.stop\(\)/.test(errors);
          assert.equal(hasWarned, script === tooLarge, `${script}: ${errors}`);
          if (hasWarned) continue;
          const sent = steps.filter((step) => /^\d/.test(step))
            .reduce(
              (sum, it) => sum + (it.includes("x") ? parseInt(it) : 1),
              0,
            );
          assert.equal(line, `${name}@127.0.0.1 has sent ${sent}`, script);
        }
      });
    }
  }
});
