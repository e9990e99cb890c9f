import { isFullRun, scenario } from "../../support/sim_scenario.ts";
import { Lan } from "./lan.ts";
import { scenes } from "./scenes.ts";

for (const [name, play] of Object.entries(scenes)) {
  scenario(`scene: ${name}`, (seed) => play(new Lan(seed)), {
    count: isFullRun ? 200 : 16,
  });
}
