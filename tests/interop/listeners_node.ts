/** A box of `listeners_test.ts`. It takes commands from its input, and prints what its listeners get. */
import process from "node:process";
import { createInterface } from "node:readline";
import { defineOverlay, fromOverlay, startNode } from "rookery";
import { assign, setup } from "xstate";

const [name = "", store] = Deno.args;
const symmetric_key = "32 random characters, not a word";
const multicast = { ip: "239.255.1.1" };
const node = await startNode({
  topologies: {},
  overlays: {
    bus: { port: 6666, symmetric_key, multicast, member_name: name },
  },
  ...store && { durable: { store } },
});
const overlay = defineOverlay("bus"), bus = overlay.via(node);

/** Each has a type of its own, so that none takes another's backlog. */
const keys = {
  plain: {},
  durable: {},
  saved: { store: { everyMs: 100 } },
};

function host(type: keyof typeof keys) {
  const feed = fromOverlay(overlay, [`${type}.*`, "rookery.missed"], {
    skipOlder: type !== "plain",
  });
  const machine = setup({
    types: { context: {} as { got: string } },
    actors: { feed },
  }).createMachine({
    context: { got: `${type}:` },
    entry: ({ context }) => console.log(context.got),
    invoke: { src: "feed" },
    on: {
      "*": {
        actions: [
          assign({
            got: ({ context, event }) => `${context.got} ${event.n ?? "gap"}`,
          }),
          ({ context }) => console.log(context.got),
        ],
      },
    },
  });
  node.host(type, machine, { ...keys[type], singleton: "main" });
}

function listen(label: string) {
  let got = `${label}:`;
  const note = (what: string) => console.log(got += ` ${what}`);
  bus.on("plain.*", ({ n }) => note(n), { onMissed: () => note("gap") });
}

if (name === "door") bus.on("hello", ({ word }) => console.log(word));
for await (const line of createInterface({ input: process.stdin })) {
  const [command, word = ""] = line.split(" ");
  if (command === "stop") break;
  if (command === "listen") listen(word);
  if (command === "host") host(word as keyof typeof keys);
  if (command === "greet") bus.publish({ type: "hello", word });
  if (command === "publish") {
    for (const key in keys) bus.publish({ type: `${key}.opened`, n: word });
    await bus.flush();
    console.log("published");
  }
}
await node.stop();
process.exit(0);
