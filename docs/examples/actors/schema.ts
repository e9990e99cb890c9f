// A schema keeps invalid events from an actor. This needs `deno add npm:valibot`.
import { type Reply, startNode } from "rookery";
import assert from "node:assert/strict";
import * as v from "valibot";
import { fromTransition } from "xstate";

type Buy = { type: "buy"; n: number; reply: Reply<string> };
const shop = fromTransition((sold: number, { n, reply }: Buy) => {
  reply(`${n} sold`);
  return sold + n;
}, 0);

const node = await startNode({ topologies: {} }); // no cluster, so no discovery
const Event = v.object({ type: v.literal("buy"), n: v.number() });
node.spawn("shop", shop, { accepts: Event });

await assert.rejects(
  node.actor("shop").ask({ type: "buy", n: "2" }),
  /Invalid event "buy": n: Invalid type: Expected number but received "2"/,
);
await node.stop();
