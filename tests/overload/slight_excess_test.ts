import assert from "node:assert/strict";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { kinds, outcomeOf, paced, startCluster, tally } from "./cluster.ts";

for (const type of ["work", "cpu"]) {
  for (const kind of someOf(`slight excess of ${type}`, kinds)) {
    scenario(
      `under a slight excess after a burst, most turns answer in time (${kind}, ${type})`,
      async (seed) => {
        const cluster = await startCluster({ seed }), { chance } = cluster;
        const stepMs = 100 + 100 * chance(), spread = 0.2 * chance();
        const gapMs = stepMs / (1.04 + 0.04 * chance());
        const [shop] = await cluster.run(
          kind,
          cluster.shop(() => stepMs * (1 + spread * (chance() - 0.5))),
        );
        const ask = (n: number) => shop.ask({ type, n }, { timeoutMs: 2_000 });
        for (let n = 1; n * stepMs < 2_000; n++) void outcomeOf(ask(-n));
        const outcomes = await paced(cluster, 160, gapMs, ask);
        const { answered = 0 } = tally(outcomes.slice(80));
        const share = answered * stepMs / (80 * gapMs);
        // A host that also writes to a store lets more answers come too late.
        const isStored = kind === "saved" || kind === "durable";
        const shareMin = isStored && type === "cpu" ? 0.75 : 0.94;
        assert(
          share >= shareMin,
          JSON.stringify({ stepMs, gapMs, spread, share }),
        );
        const ran = cluster.effects.filter((n) => outcomes[n] === "busy");
        assert.deepEqual(ran, []);
      },
    );
  }
}
