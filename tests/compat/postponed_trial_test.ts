/** The trials of postponed events beside the last release without `postpone`. A full run repeats them on PostgreSQL. */
import { forEachSeed } from "rookery/sim";
import type { RealDatabase, Release } from "../postpone/cluster.ts";
import { PostgresDatabase } from "../postpone/database.ts";
import { playStorm } from "../postpone/trial/storm.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inFullRun, seedsOf } from "../support/sim_scenario.ts";
import { beforePostpone, loadBeforePostpone } from "./before_postpone.ts";
import { needsRelease } from "./checkout.ts";
import { playRollout } from "./postponed_rollout.ts";

type Trial = (
  seed: number,
  earlier: Release,
  database?: RealDatabase,
) => Promise<void>;

const trials: Record<string, Trial> = {
  "an upgrade to postpone under load loses no event, and refuses no ask": (
    seed,
    ...rest
  ) => playRollout(seed, "upgrade", ...rest),
  "a rollback from postpone under load loses no enqueued event": (
    seed,
    ...rest
  ) => playRollout(seed, "rollback", ...rest),
  "beside a host without postpone, a storm loses no event in silence": (
    seed,
    earlier,
    database,
  ) => playStorm(seed, "durable", { earlier, database }),
};

const lacksRelease = needsRelease(beforePostpone);

for (const [name, play] of Object.entries(trials)) {
  const replay = (seed: number) =>
    `ROOKERY_SEED=${seed} deno test -A --no-check tests/compat/postponed_trial_test.ts --filter "${name}"`;

  Deno.test(name, { ignore: lacksRelease }, async () => {
    const earlier = await loadBeforePostpone();
    const seeds = seedsOf(name, { count: 12 });
    await forEachSeed(seeds, (seed) => play(seed, earlier), replay);
  });

  const options = inFullRun(`${name}, on PostgreSQL`);
  const ignore = options.ignore || lacksRelease || needs("postgres");
  Deno.test({ ...options, ignore }, async () => {
    const earlier = await loadBeforePostpone();
    await using server = await PostgresServer.start();
    await forEachSeed(seedsOf(name, { count: 2 }), async (seed) => {
      await using database = new PostgresDatabase(await server.newSchema());
      await play(seed, earlier, database);
    }, (seed) => `ROOKERY_SEEDS=all ${replay(seed)}`);
  });
}
