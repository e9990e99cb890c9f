import { forEachSeed, simulation } from "../../../src/sim/mod.ts";
import { needsRelease, released } from "../../compat/checkout.ts";
import { withRelease } from "../../compat/released_code.ts";
import { isFullRun, scenario, seedsOf } from "../../support/sim_scenario.ts";
import { Lan } from "./lan.ts";
import { scenes } from "./scenes.ts";
import { Trial } from "./trial.ts";

scenario(
  "each listener gets its events or a gap",
  (seed) => new Trial(simulation({ seed })).play(),
  { count: isFullRun ? 200 : 24, known: [4223317258, 733552728] },
);

scenario(
  "each listener gets its events or a gap, although its runs subscribe differently",
  (seed) => new Trial(simulation({ seed }), { varies: true }).play(),
  { count: 24, known: [5, 4116745270] },
);

for (const form of ["name", "seeds"] as const) {
  scenario(
    `in the short form with ${form}, each listener gets its events or a gap`,
    (seed) => new Trial(simulation({ seed }), { form }).play(),
    { count: isFullRun ? 50 : 8 },
  );
}

for (const [name, play] of Object.entries(scenes)) {
  scenario(`scene: ${name}`, (seed) => play(new Lan(seed)), {
    count: isFullRun ? 200 : 32,
  });
}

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
