import { startNode } from "rookery";
import { order } from "./order.ts";

const settings = {
  topologies: { gossip: { multicast_if: "127.0.0.1" } }, // only this computer
  distribution: { cookie: crypto.randomUUID() }, // the secret that the nodes share
};
const shop = await startNode<{ order: typeof order }>(settings);
const till = await startNode<{ order: typeof order }>(settings);
shop.spawn("order", order);

const { value } = await till.actor("order").ask({ type: "pay" });
console.log(value); // paid
await Promise.all([shop.stop(), till.stop()]);
