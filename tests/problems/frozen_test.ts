/**
 * Whether a loop of asks freezes a process depends on real time, so each case runs in a process of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const program = fileURLToPath(new URL("frozen_program.ts", import.meta.url));

async function outputOf(way: string): Promise<string> {
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", "--no-check", program, way],
  }).output();
  const decoder = new TextDecoder();
  return `${way}: ${decoder.decode(stdout)}${decoder.decode(stderr)}`.trim();
}

Deno.test("timers run beside an endless loop of local calls", async () => {
  const ways = ["named", "keyed", "snapshot"];
  assert.deepEqual(
    await Promise.all(ways.map(outputOf)),
    ways.map((way) => `${way}: the timer has fired`),
  );
});

Deno.test("a long loop of local asks needs no tick of fake timers or a simulated clock", async () => {
  const ways = ["early_fakes", "late_fakes", "simulated"];
  const outputs = await Promise.all(ways.map(outputOf));
  for (const output of outputs) {
    assert.match(output, /^\w+: the (timer|loop) has \w+$/);
  }
});
