import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";

// Neither fake timers nor a seed would control an `import()`.
Deno.test("a node starts and hosts without a turn of the event loop", async () => {
  const sim = simulation({ seed: 1 });
  const secret = "32 random characters, not a word";
  let hasStarted = false;
  const starting = startNode({
    distribution: { cookie: secret },
    overlays: { town: { symmetric_key: secret } },
    durable: { store: new MemoryStore() },
  }, sim.host("10.0.0.1")).finally(() => hasStarted = true);
  for (let ms = 0; ms < 8_000 && !hasStarted; ms++) await sim.advance(1);
  assert(hasStarted);
  const node = await starting;
  node.host("room", createMachine({}), { store: false });
  assert([...node.tree()].some(({ path }) => path === "keyed/room"));
  await sim.settle(node.stop());
});
