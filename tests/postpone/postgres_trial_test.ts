/** The trial of postponed events, with the actors in a real PostgreSQL. Its timing varies, so a seed may not repeat a failure. */
import { forEachSeed } from "rookery/sim";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inFullRun, seedsOf } from "../support/sim_scenario.ts";
import { storedKinds } from "./cluster.ts";
import { Database } from "./database.ts";
import { playRounds } from "./trial/rounds.ts";
import { playStorm } from "./trial/storm.ts";

for (const kind of storedKinds) {
  const name = `the trial of postponed events passes on PostgreSQL (${kind})`;
  const options = inFullRun(name);
  const ignore = options.ignore || needs("postgres");
  Deno.test({ ...options, ignore }, async () => {
    await using server = await PostgresServer.start();
    await forEachSeed(seedsOf(name, { count: 4 }), async (seed) => {
      await using first = new Database(await server.newSchema());
      await playRounds(seed, kind, first);
      await using second = new Database(await server.newSchema());
      await playStorm(seed, kind, { database: second });
    });
  });
}
