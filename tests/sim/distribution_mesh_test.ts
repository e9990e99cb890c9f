import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { meshMs } from "../../src/processes/cluster/mesh.ts";
import { configuredOnly, nodesOf } from "../support/sim_distribution.ts";

/** Starts nodes without a topology, of which each knows one other at most. */
function strangers() {
  const sim = simulation({ seed: 1 }), stack = new AsyncDisposableStack();
  return {
    sim,
    async start(host: number, distribution: object = {}) {
      const address = `10.0.0.${host}`;
      const node = await sim.settle(startNode(
        { ...configuredOnly(distribution), name: `n@${address}` },
        sim.host(address),
      ));
      stack.defer(() => sim.settle(node.stop()));
      return { node };
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("with connect_all, one known node leads to its peers at once, and to later ones within seconds", async () => {
  await using world = strangers();
  const { sim, start } = world, connect = ["n@10.0.0.1"];
  await start(1);
  await start(2, { connect });
  await sim.advanceAsync(500);
  const seeker = await start(3, { connect, connect_all: true });
  await sim.advanceAsync(500);
  assert.deepEqual(nodesOf(seeker), ["n@10.0.0.1", "n@10.0.0.2"]);
  await start(4, { connect });
  await sim.advanceAsync(2 * meshMs + 500);
  assert.deepEqual(nodesOf(seeker), ["n@10.0.0.1", "n@10.0.0.2", "n@10.0.0.4"]);
});
