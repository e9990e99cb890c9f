import { Cluster, kinds } from "../postpone/cluster.ts";
import { playTimers } from "./timers.ts";
import { someOf } from "../support/sim_scenario.ts";

for (const kind of someOf("unhandled timers", kinds)) {
  Deno.test(`an own delayed event that no state handles is reported: ${kind}`, async () => {
    await using cluster = new Cluster(kind);
    await playTimers(cluster, cluster.store);
  });
}
