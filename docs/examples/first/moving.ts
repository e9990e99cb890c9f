import { type ByKey, startNode } from "rookery";
import { order } from "./order.ts";

const cookie = crypto.randomUUID(); // the nodes' shared secret

async function start() {
  const node = await startNode<{ order: ByKey<typeof order> }>({
    topologies: { gossip: { multicast_if: "127.0.0.1" } },
    distribution: { cookie },
  });
  node.host("order", order, { store: false });
  return node;
}
const [a, b] = await Promise.all([start(), start()]);
await a.actor("order", "42").ask({ type: "pay" });
await a.stop(); // its orders move to b
console.log((await b.actor("order", "42").snapshot()).value); // paid
await b.stop(); // the last node reports the order as lost
