/**
 * Asks one of the samples, and prints each call of a service with its id, then the answer and the contexts. The arguments are
 * the path of a store, the name of the sample, and the service whose call never ends, if any.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type AnyActors, startNode } from "rookery";
import {
  account,
  answerOf,
  orderWith,
  seatWith,
  tellerWith,
} from "./samples.ts";

const [store, sample, stuck] = process.argv.slice(2) as [
  string,
  keyof typeof samples,
  string?,
];

async function call(service: string, id: string): Promise<true> {
  console.log(`${service} ${id}`);
  if (service === stuck) await sleep(600_000);
  return true;
}

const node = await startNode<AnyActors>({
  topologies: {},
  durable: { store, lease_ms: 60_000 },
});
node.host("account", account);
node.host("teller", tellerWith((id) => call("withdraw", id)));
node.host("seat", seatWith((_, id) => call("charge", id), 3_600_000));
node.host(
  "order",
  orderWith({
    charge: (id) => call("charge", id),
    ship: (id) => call("ship", id).then(() => false),
    refund: (id) => call("refund", id),
  }),
);

const patiently = { timeoutMs: 120_000 };

function ask(type: string, event: { type: string; [field: string]: unknown }) {
  const once = { id: event.type, ...patiently };
  return answerOf(node.actor(type, "1").ask(event, once));
}

async function contextOf(type: string, key = "1"): Promise<unknown> {
  return (await node.actor(type, key).snapshot(patiently)).context;
}

const samples = {
  async bank() {
    const transfer = { type: "transfer", from: "ann", to: "bob", cents: 300 };
    const answer = await ask("teller", transfer);
    await node.actor("account", "bob")
      .waitFor(({ context }) => context.cents > 1_000, patiently);
    const ann = await contextOf("account", "ann");
    return [answer, ann, await contextOf("account", "bob")];
  },
  async seat() {
    await ask("seat", { type: "hold", user: "ann" });
    const answer = await ask("seat", { type: "pay", user: "ann" });
    return [answer, await contextOf("seat")];
  },
  async order() {
    return [await ask("order", { type: "place" }), await contextOf("order")];
  },
};

console.log(JSON.stringify(await samples[sample]()));
await node.stop();
