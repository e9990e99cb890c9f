import { forEachSeed, simulation } from "../../../src/sim/mod.ts";
import { needsRelease, released } from "../../compat/checkout.ts";
import { withRelease } from "../../compat/released_code.ts";
import { isFullRun, seedsOf } from "../../support/sim_scenario.ts";
import { Lan } from "./lan.ts";
import { scenes } from "./scenes.ts";
import { Trial } from "./trial.ts";

const mixed = "listeners keep their rules beside the latest release";

Deno.test(mixed, { ignore: needsRelease() }, async () => {
  await withRelease(released, (release) =>
    forEachSeed(
      seedsOf(mixed, { count: isFullRun ? 100 : 8 }),
      async (seed) => {
        const form = (["group", "racks", "name", "seeds"] as const)[seed % 4]!;
        await new Trial(simulation({ seed }), { form, release }).play();
        for (const play of Object.values(scenes)) {
          await play(new Lan(seed, release));
        }
      },
      (seed) =>
        `ROOKERY_SEED=${seed} deno test -A --no-check tests/overlays/listeners_trial --filter "${mixed}"`,
    ));
});
