import process from "node:process";
import { setTimeout } from "node:timers";
import { startNode } from "rookery";

const { SECRET, COOKIE } = process.env;
if (!SECRET || !COOKIE) throw new Error("Set SECRET and COOKIE");

const node = await startNode({
  topologies: { office: { secret: SECRET } },
  distribution: { cookie: COOKIE },
});
console.log(`${node.name} runs. Press Ctrl+C to stop it.`);
node.events.subscribe((event) => {
  if (event.type === "node_up") console.log("Connected to", event.node);
});

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
