import { Cluster, kinds } from "../postpone/cluster.ts";
import { playTimers } from "./timers.ts";

for (const kind of kinds) {
  Deno.test(`an own delayed event that no state handles is reported: ${kind}`, async () => {
    await using cluster = new Cluster(kind);
    await playTimers(cluster, cluster.store);
  });
}
