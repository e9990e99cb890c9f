import { startNode } from "rookery";
import type { order } from "./order.ts";

const node = await startNode<{ order: typeof order }>({
  topologies: { gossip: { multicast_if: "127.0.0.1" } },
  distribution: { cookie: "biscuit" },
});
const { value } = await node.actor("order").ask({ type: "pay" });
console.log(value); // paid
await node.stop();
