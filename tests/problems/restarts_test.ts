import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { A, B, joining } from "./scene.ts";

Deno.test("a rolling restart logs nothing, but a node that stays away is reported", async () => {
  const sim = simulation({ seed: 1 }), lines: string[] = [];
  const start = (address: string) =>
    sim.settle(startNode(
      {
        name: `web@${address}`,
        topologies: {},
        ...joining(`web@${A}`, `web@${B}`),
      },
      { ...sim.host(address), warn: (line) => void lines.push(line) },
    ));
  const nodes = [await start(A), await start(B)];
  await sim.advanceAsync(5_000);
  for (const [at, address] of [A, B].entries()) {
    await sim.settle(nodes[at]!.stop());
    await sim.advanceAsync(20_000);
    nodes[at] = await start(address);
    await sim.advanceAsync(40_000);
  }
  assert.equal(lines.join("\n"), "");
  await sim.settle(nodes[0]!.stop());
  await sim.advanceAsync(50_000);
  assert.match(lines.join("\n"), /^rookery: node web@10.0.0.1: /m);
  await sim.settle(nodes[1]!.stop());
});
