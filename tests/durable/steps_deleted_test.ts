import assert from "node:assert/strict";
import { fromHandlers, startNode } from "rookery";
import { fromSteps, MemoryStore, type RunStep } from "rookery/durable";
import { simulation } from "rookery/sim";
import type { Append } from "../../src/ports/store.ts";
import { intercepted } from "../support/store_link.ts";

for (const isHandler of [false, true]) {
  Deno.test(`a finished step of a ${isHandler ? "handler" : "workflow"} doesn't run again if a deletion empties the journal before it is read`, async () => {
    const sim = simulation({ seed: 1 }), memory = new MemoryStore();
    const deleted = Promise.withResolvers<void>();
    let charges = 0, isHeldUp = false;
    const store = intercepted(memory, async (call, method, [batch]) => {
      if (isHeldUp && String(method) === "readLogs") await deleted.promise;
      const result = await call();
      if (method === "append" && (batch as Append[])[0]?.status === "deleted") {
        deleted.resolve();
        await new Promise((late) => sim.clock.setTimeout(() => late(0), 100));
      }
      return result;
    });
    const start = async (address: string) => {
      const settings = { topologies: {}, drain_ms: 0, durable: { store } };
      const node = await sim.settle(startNode(settings, sim.host(address)));
      const pay = async ({ step }: { step: RunStep }) => {
        // Optional, so that no note of its beginning holds it up.
        await step("charge", () => ++charges, { optional: true });
        await step("wait", () => new Promise(() => {}));
      };
      if (isHandler) {
        node.host("order", fromHandlers({ context: {}, work: { pay } }));
      } else node.host("order", fromSteps(pay));
      return node;
    };
    const first = await start("10.0.0.1");
    const order = first.actor("order", "1");
    await sim.settle<unknown>(
      isHandler ? order.enqueue({ type: "pay" }) : order.create(1),
    );
    await sim.advanceAsync(500);
    await sim.settle(first.stop());
    isHeldUp = true;
    const second = await start("10.0.0.2");
    await sim.advanceAsync(2_000);
    await sim.settle(second.actor("order", "1").delete());
    await sim.advanceAsync(2_000);
    await sim.settle(second.stop());
    assert.equal(charges, 1);
  });
}
