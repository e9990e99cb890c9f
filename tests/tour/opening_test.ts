import assert from "node:assert/strict";
import { openingCode } from "../../docs/tour/opening_code.ts";
import { orderMachine } from "../../docs/tour/order.ts";
import { type NodeSettings, startNode } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";

Deno.test("the code on the site's first screen runs on each of three nodes", async () => {
  const sim = simulation({ seed: 1 });
  const printed: string[] = [];
  const program = new Function(
    "{ startNode, cookie, order, console, crypto }",
    `return (async () => { ${openingCode}\n return node; })()`,
  );
  const nodes = [];
  for (const address of ["10.0.0.1", "10.0.0.2", "10.0.0.3"]) {
    const running: ReturnType<typeof startNode> = program({
      startNode: (settings: NodeSettings) =>
        startNode(settings, sim.host(address)),
      cookie: "a cookie",
      crypto: { randomUUID: () => address },
      order: orderMachine,
      console: { log: (value: string) => printed.push(value) },
    });
    nodes.push(await sim.settle(running));
  }
  await sim.advanceAsync(10_000);
  assert.deepEqual(printed, ["paying", "paying", "paying"]);
  assert(openingCode.endsWith(`// ${printed[0]}`));
  assert.deepEqual(nodes.map((node) => node.nodes().length), [2, 2, 2]);
});
