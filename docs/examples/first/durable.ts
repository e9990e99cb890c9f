import { type ByKey, startNode } from "rookery";
import { order } from "./order.ts";

const node = await startNode<{ order: ByKey<typeof order> }>({
  topologies: {}, // one process needs no discovery
  durable: { store: "orders.db" }, // or postgres://…
});
node.host("order", order);

const order42 = node.actor("order", "42");
const { value } = await order42.snapshot();
console.log(value); // open; in the next run, paid
if (value === "open") await order42.ask({ type: "pay" });
await node.stop();
