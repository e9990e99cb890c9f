/** Gives one job after the other to the workers: `deno run --allow-net giver.ts` */
import process from "node:process";
import { setTimeout } from "node:timers";
import { startNode, waitForMembers } from "rookery";
import type { Actors } from "./worker.ts";

const node = await startNode<Actors>({
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
});
const jobs = node.group("jobs");
await waitForMembers(jobs);

let isRunning = true;
const stop = () => isRunning = false;
process.on("SIGINT", stop).on("SIGTERM", stop);

for (let n = 1; isRunning; n++) {
  try {
    // If a worker dies during the job, another one does it again.
    const options = { timeoutMs: 5_000, retries: 1 };
    const square = await jobs.ask({ type: "square", n }, options);
    console.log(`${n} × ${n} = ${square}`);
  } catch (error) {
    console.log(String(error));
  }
}
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
