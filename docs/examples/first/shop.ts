import { startNode } from "rookery";
import { order } from "./order.ts";

const node = await startNode({
  topologies: { gossip: { multicast_if: "127.0.0.1" } }, // only this computer
  distribution: { cookie: "biscuit" },
});
node.spawn("order", order);
console.log("The order is open. Press Ctrl+C to stop.");
