/**
 * A chat between terminals: `deno run --allow-net chat.ts ada`. For several computers, add the same long secret on each.
 *
 * @module
 */
import process, { argv, stdin } from "node:process";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers";
import { startNode } from "rookery";
import { fromCallback } from "xstate";

interface Actors {
  chat: { type: "post"; from: string; text: string };
}

const [, , name = "ada", cookie] = argv;
const node = await startNode<Actors>(
  cookie ? { name, distribution: { cookie } } : {
    name,
    topologies: {}, // no discovery on the network
    distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
  },
);

const reader = fromCallback<Actors["chat"]>(({ receive }) =>
  receive(({ from, text }) => console.log(`${from}: ${text}`))
);
node.spawn("chat", reader, { groups: ["chat"] });
const chat = node.group("chat");

async function showPresence() {
  for await (const members of chat.changes()) {
    console.log("Online:", members.map(({ node }) => node).join(", "));
  }
}
showPresence();

const lines = createInterface(stdin), stop = () => lines.close();
process.on("SIGINT", stop).on("SIGTERM", stop);
for await (const text of lines) {
  chat.broadcast({ type: "post", from: name, text });
}
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
