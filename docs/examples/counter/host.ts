import process from "node:process";
import { startNode } from "rookery";
import { type Actors, counter } from "./counter.ts";

const node = await startNode<Actors>({
  name: "host@127.0.0.1",
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit" },
});
node.spawn("counter", counter);
console.log("The counter runs. Press Ctrl+C to stop it.");

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop().then(() => process.exit());
