import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

/** Time until the second export, with a reserve for busy machines. */
const patienceMs = 30_000;

const program = fileURLToPath(
  new URL("open_telemetry_node.ts", import.meta.url),
);

Deno.test("with OTEL_DENO, metrics and spans are exported without further permissions", async () => {
  const wanted = new Set([
    "rookery.dropped ",
    "rookery.actors ",
    "rookery.event_loop_lag ",
    "rookery.timer_step ",
    "SPAN round ",
    "actor: overlays/office/unicast",
  ]);
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--no-prompt", "--allow-net", program],
    env: {
      OTEL_DENO: "true",
      OTEL_EXPORTER_OTLP_PROTOCOL: "console",
      OTEL_METRIC_EXPORT_INTERVAL: "500",
      NO_COLOR: "1",
    },
    stdout: "null",
    stderr: "piped",
  }).spawn();
  const timer = setTimeout(() => child.kill("SIGKILL"), patienceMs);
  let output = "";
  for await (
    const text of child.stderr.pipeThrough(new TextDecoderStream())
  ) {
    output += text;
    for (const word of wanted) if (output.includes(word)) wanted.delete(word);
    if (wanted.size === 0) break;
  }
  clearTimeout(timer);
  child.kill("SIGKILL");
  await child.status;
  assert.deepEqual([...wanted], [], output);
});

Deno.test("without OTEL_DENO, nothing is exported", async () => {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--no-prompt", "--allow-net", program, "briefly"],
    env: { NO_COLOR: "1" },
  }).output();
  assert(success);
  assert.equal(stdout.length + stderr.length, 0);
});
