/** Gives one job after the other to the workers: `deno run --allow-net giver.ts` */
import { startNode, waitForMembers } from "rookery";
import type { Actors } from "./worker.ts";

const node = await startNode<Actors>({
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
});
const jobs = node.group("jobs");
await waitForMembers(jobs);

for (let n = 1;; n++) {
  try {
    // If a worker dies during the job, another one does it again.
    const square = await jobs.ask({ type: "square", n }, { retries: 1 });
    console.log(`${n} × ${n} = ${square}`);
  } catch (error) {
    console.log(String(error));
  }
}
