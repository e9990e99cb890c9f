/** Hosts one shard. Start as many for each as you like: `deno run -A host.ts SHARD [URL]` */
import process from "node:process";
import { setTimeout } from "node:timers";
import { shards } from "./account.ts";
import { startShard } from "./cluster.ts";

const [given, url] = process.argv.slice(2);
const shard = shards.find((shard) => `${shard}` === given);
if (shard === undefined) throw new Error(`Pass a shard: ${shards.join(", ")}`);

const node = await startShard(shard, url);
console.log(`Hosting shard ${shard}`);

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref(); // actions and cleanups finish
