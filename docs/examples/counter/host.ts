import process from "node:process";
import { setTimeout } from "node:timers";
import { startNode } from "rookery";
import { type Actors, counter } from "./counter.ts";

const token = crypto.randomUUID(); // opens the inspector
const node = await startNode<Actors>({
  name: "host@127.0.0.1",
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit" },
  http: { port: 8100, inspector_token: token },
  recent_details: true, // the inspector can search what actors did
});
node.spawn("counter", counter);
console.log(`Inspector: http://127.0.0.1:8100/#token=${token}`);
console.log("The counter runs. Press Ctrl+C to stop it.");

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
