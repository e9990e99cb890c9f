import { pathToFileURL } from "node:url";
import { forEachSeed } from "../../../src/sim/mod.ts";
import { checkOutRelease, needsRelease } from "../../compat/checkout.ts";
import { scenario, seedsOf } from "../../support/sim_scenario.ts";
import { playDelivery } from "./rounds.ts";

/** The last release without streams. */
const release = "6d8e0c79";

scenario(
  "subscribers get each event once and in order, or learn of its loss",
  (seed) => playDelivery(seed),
  { count: 96, known: [23, 28, 42, 154, 483] },
);

const mixed = "members of release 0.5 exchange events with today's";

Deno.test(mixed, { ignore: needsRelease(release) }, async () => {
  const folder = await Deno.makeTempDir();
  try {
    checkOutRelease(folder, release);
    const old = await import(pathToFileURL(`${folder}/mod.ts`).href);
    await forEachSeed(
      seedsOf(mixed, { count: 32, known: [57, 1025330607] }),
      (seed) => playDelivery(seed, old),
      (seed) =>
        `ROOKERY_SEED=${seed} deno test -A --no-check tests/overlays/trial --filter "${mixed}"`,
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
