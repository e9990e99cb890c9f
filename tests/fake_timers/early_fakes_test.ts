import assert from "node:assert/strict";
import { sampleOf } from "../support/sim_scenario.ts";

const sentence =
  "stop() returns under fakes that were installed before the import";
const timers = ["setTimeout", "clearTimeout", "setInterval", "clearInterval"];

for (const toFake of sampleOf(sentence, [timers, [
  ...timers,
  "Date",
  "performance",
]], 1)) {
  Deno.test(`${sentence} (${toFake.length} fakes)`, async () => {
    const program = `${import.meta.dirname}/early_fakes_program.ts`;
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-qA", "--no-check", program, ...toFake],
      signal: AbortSignal.timeout(60_000),
    }).output();
    const decoder = new TextDecoder();
    assert.equal(decoder.decode(stdout), "stopped\n", decoder.decode(stderr));
  });
}
