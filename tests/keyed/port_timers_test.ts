import assert from "node:assert/strict";
import { createMachine, sendParent, stopChild } from "xstate";
import { startNode } from "../../mod.ts";
import { fromPort } from "../../src/otp/mod.ts";
import { simulation } from "../../src/sim/mod.ts";

Deno.test("the timers of a stopped child end, even if its key has a port", async () => {
  const sim = simulation({ seed: 1 }),
    settings = { topologies: {}, warnings: false };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  let rings = 0;
  const actors = {
    port: fromPort(() => ({ [Symbol.dispose](): void {} })),
    alarm: createMachine({
      entry: sendParent({ type: "ring" }, { delay: 10_000 }),
    }),
  };
  const room = createMachine({
    invoke: [{ src: "port" }, { id: "alarm", src: "alarm" }],
    on: {
      cancel: { actions: stopChild("alarm") },
      ring: { actions: () => void rings++ },
    },
  }, { actors } as never);
  node.host("room", room, { store: false });
  await sim.settle(node.actor("room", "1").ask({ type: "cancel" }));
  await sim.advanceAsync(20_000);
  await sim.settle(node.stop());
  assert.equal(rings, 0);
});
