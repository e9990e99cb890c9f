import assert from "node:assert/strict";
import { Cloud, scaleUp } from "../../overlays/cloud.ts";
import { inFullRun } from "../../support/sim_scenario.ts";

async function assertFirstEvents(count: number) {
  const cloud = new Cloud(), heard = await scaleUp(cloud, count);
  await cloud.wait(500);
  for (const [host, got] of heard.entries()) {
    assert.deepEqual(
      got.filter((from) => from >= host).sort((a, b) => a - b),
      [...heard.keys()].slice(host),
    );
  }
  assert.deepEqual(cloud.warnings, []);
}

Deno.test("the first event of each of 5 nodes with seeds reaches all that run", () =>
  assertFirstEvents(5));

Deno.test(
  inFullRun(
    "the first event of each of 50 nodes with seeds reaches all that run",
  ),
  () => assertFirstEvents(50),
);
