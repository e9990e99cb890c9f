import { simulation } from "../../../src/sim/mod.ts";
import { isFullRun, scenario, someOf } from "../../support/sim_scenario.ts";
import { Trial } from "./trial.ts";

scenario(
  "each listener gets its events or a gap",
  (seed) => new Trial(simulation({ seed })).play(),
  {
    count: isFullRun ? 200 : 8,
    known: someOf("listeners", [4223317258, 733552728]),
  },
);

scenario(
  "each listener gets its events or a gap, although its runs subscribe differently",
  (seed) => new Trial(simulation({ seed }), { varies: true }).play(),
  {
    count: isFullRun ? 24 : 8,
    known: someOf("varying listeners", [5, 4116745270, 3124754535]),
  },
);
