import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inSoak } from "../support/soak.ts";
import { Actors, faults, killNodes } from "./durable_kill.ts";

Deno.test(
  inSoak({
    name:
      "durable actors in PostgreSQL keep their promises while nodes and the server are killed",
    ignore: needs("ip", "postgres"),
  }, faults.includes("PostgreSQL")),
  async () => {
    await using server = await PostgresServer.start();
    await using host = await loneHost();
    await using actors = new Actors(await server.newSchema(server.folder));
    await killNodes(actors, host, () => server.crash());
  },
);
