import assert from "node:assert/strict";
import { startNode } from "../../../mod.ts";
import { simulation } from "../../../src/sim/mod.ts";
import { gathered } from "../../overlays/worlds.ts";
import { isFullRun, scenario, someOf } from "../../support/sim_scenario.ts";

const symmetric_key = "32 random characters, not a word";
const count = isFullRun ? 100 : 35;
const types = Array.from({ length: 1_000 }, (_, n) => `sensor/${n}`);

for (const kind of someOf("large overlays", ["multicast", "unicast"])) {
  scenario(
    `${count} ${kind} nodes with 1,000 types deliver everything in order`,
    async (seed) => {
      const sim = simulation({ seed });
      const nodes = await sim.settle(
        Promise.all(Array.from({ length: count }, (_, n) => {
          const ip = `10.0.0.${n + 1}`;
          const way = kind === "multicast"
            ? { multicast: { ip: "239.255.1.1" } }
            : { ip, racks: { default: ["10.0.0.1"] } };
          const overlays = { o: { port: 6666, symmetric_key, ...way } };
          return startNode({ topologies: {}, overlays }, sim.host(ip));
        })),
      );
      const wanted = nodes.map((_, n) =>
        types.filter((_, at) => n < 2 || at % 50 === n % 50)
      );
      const received = nodes.map(({ overlays }, n) =>
        gathered(overlays.subscribe("o", wanted[n]!))
      );
      sim.advance(kind === "multicast" ? 300 : 2_500);
      sim.network.setConditions({ lossRate: 0.05 });
      for (const type of types) nodes.at(-1)!.overlays.publish("o", type, []);
      sim.advance(1_500);
      await sim.advanceAsync(0);
      assert.deepEqual(
        received.map((events) => events.map(({ type }) => type)),
        wanted,
      );
      await sim.settle(Promise.all(nodes.map((node) => node.stop())));
    },
    { count: 2 },
  );
}
