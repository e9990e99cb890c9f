import { startNode } from "rookery";
import { forEachSeed, simulation } from "rookery/sim";
import assert from "node:assert/strict";
import { fromTransition } from "xstate";

const counter = fromTransition((count: number) => count + 1, 0);

await forEachSeed(5, async (seed) => {
  const sim = simulation({ seed });
  const start = (address: string) =>
    sim.settle(startNode<{ counter: typeof counter }>(
      { distribution: { cookie: "test" } },
      sim.host(address),
    ));
  const a = await start("10.0.0.1"), b = await start("10.0.0.2");
  a.spawn("counter", counter);
  const remote = b.actor("counter");
  await sim.settle(remote.ask({ type: "add" }));

  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  await assert.rejects(
    sim.settle(remote.ask({ type: "add" }, { timeoutMs: 2_000 })),
    { code: "timeout" },
  );
  sim.network.heal();
  // The event arrives despite the timeout.
  assert.equal((await sim.settle(remote.snapshot())).context, 2);
  await Promise.all([a.stop(), b.stop()]);
});
