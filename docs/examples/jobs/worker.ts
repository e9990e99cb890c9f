/** Start as many as you like in one folder: `deno run --allow-net --allow-read --allow-write worker.ts` */
import process from "node:process";
import { setTimeout } from "node:timers";
import { startWith } from "./job.ts";

const node = await startWith(2);

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
