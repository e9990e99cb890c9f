/**
 * Follows the steps of docs/guides/elixir.md with a real Erlang VM.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Loads the service's dependencies with the test's, because the host has no network access.
import "../../mod.ts";
import { Beam } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";

const root = new URL("../../", import.meta.url);
const examples = new URL("docs/examples/elixir/", root);
const config = fileURLToPath(new URL("deno.json", root));

Deno.test({
  name:
    "the steps of docs/guides/elixir.md work, and the service answers after crashes and changes",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  const guide = await Deno.readTextFile(new URL("docs/guides/elixir.md", root));
  const prices = await Deno.readTextFile(new URL("prices.ts", examples));
  await using host = await loneHost();
  await using beam = await Beam.start(host, {
    name: "shop",
    cookie: "biscuit",
  });
  await beam.eval(`Code.require_file("${fileURLToPath(examples)}shop.exs")`);
  const folder = await Deno.makeTempDir();
  try {
    const service = `${folder}/prices.ts`;
    await Deno.writeTextFile(service, prices);
    const quote = 'GenServer.call({:global, :prices}, {:quote, "tea"})';
    const safely = `try do ${quote} catch :exit, _ -> :exit end`;
    {
      await using running = start(host, service);
      await running.waitFor(/^The service runs/);
      await beam.until(safely, "250");
      const steps = [...guide.matchAll(/^iex\(.*?\)\d+> (.*)\n(.*)$/gm)];
      assert.equal(steps.length, 4);
      for (const [, expression, result] of steps) {
        // The actor needs a moment to restart. In a terminal, nobody types that fast.
        await beam.until(
          `try do ${expression} catch :exit, _ -> :exit end`,
          result!,
        );
      }
      running.kill("SIGKILL");
      await running.status;
    }
    await beam.until(safely, ":exit");

    await using watched = start(host, service, "--watch");
    await watched.waitFor(/^The service runs/);
    await beam.until(safely, "250");
    await Deno.writeTextFile(service, prices.replace("250", "300"));
    await beam.until(safely, "300");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

function start(
  host: Host,
  file: string,
  ...options: readonly string[]
): RunningProcess {
  const run = ["run", "--config", config, "--allow-net", ...options, file];
  return host.spawn([Deno.execPath(), ...run]);
}
