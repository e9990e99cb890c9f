/**
 * The warning about a loop of asks depends on real time, so each case runs in a process of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const program = fileURLToPath(new URL("frozen_program.ts", import.meta.url));

async function warningsOf(way: string): Promise<readonly string[]> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", "--no-check", program, way],
  }).output();
  const log = new TextDecoder().decode(stderr);
  assert.ok(success, `${way}: ${log}`);
  return log.split("\n").filter((line) => line.includes("event loop"));
}

Deno.test("a node that asks have frozen warns once, with the actor, the event and the cure", async () => {
  const [named, keyed] = await Promise.all([
    warningsOf("named"),
    warningsOf("keyed"),
  ]);
  assert.deepEqual([named.length, keyed.length], [1, 1]);
  assert.match(named[0]!, /"print" for printer\. .* with after/);
  assert.match(keyed[0]!, /"print" for printers\/1\. /);
});

Deno.test("pauses, a long computation, fake timers and simulations cause no warning about asks", async () => {
  const ways = [
    "pausing",
    "computing",
    "early_fakes",
    "late_fakes",
    "simulated",
  ];
  const warnings = await Promise.all(ways.map(warningsOf));
  assert.deepEqual(ways.filter((_, index) => warnings[index]!.length > 0), []);
});
