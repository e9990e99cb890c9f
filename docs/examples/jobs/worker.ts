/** Start as many as you like on this computer: `deno run --allow-net worker.ts` */
import process from "node:process";
import { setTimeout } from "node:timers";
import { type Reply, startNode } from "rookery";
import { fromTransition } from "xstate";

const worker = fromTransition(
  (done: number, { n, reply }: Actors["jobs"]) => {
    console.log(`Job ${n}`);
    if (n === 13) throw new RangeError("13 is bad luck");
    reply(slowSquare(n));
    return done + 1;
  },
  0,
);

/** The actors of the cluster, by name. */
export interface Actors {
  jobs: { type: "square"; n: number; reply: Reply<number> };
  [name: `worker-${string}`]: Actors["jobs"];
}

async function slowSquare(n: number) {
  await new Promise((resolve) => setTimeout(resolve, 200));
  return n ** 2;
}

const node = await startNode<Actors>({
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
});
node.spawn(`worker-${crypto.randomUUID()}`, worker, { groups: ["jobs"] });

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
