import { simulation } from "../../../src/sim/mod.ts";
import { isFullRun, scenario, someOf } from "../../support/sim_scenario.ts";
import { Trial } from "./trial.ts";

for (const form of someOf("short forms", ["name", "seeds"] as const)) {
  scenario(
    `in the short form with ${form}, each listener gets its events or a gap`,
    (seed) => new Trial(simulation({ seed }), { form }).play(),
    { count: isFullRun ? 50 : 8 },
  );
}
