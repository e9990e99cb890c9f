import process from "node:process";
import { setTimeout } from "node:timers";
import { startNode } from "rookery";
import { office } from "./events.ts";

const node = await startNode({ topologies: {} });
await node.overlays.add("office", {
  port: 6666,
  symmetric_key: "open sesame",
  multicast: { ip: "239.255.1.1", local_iface_address: "127.0.0.1" },
});
office.via(node).on("ready", ({ tray }) => {
  console.log(`A printer is ready: tray ${tray}`);
  office.via(node).publish({ type: "job", file: "invoice.pdf" });
});
console.log("The overlay runs. Press Ctrl+C to stop it.");

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
