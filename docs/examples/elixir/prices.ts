import process from "node:process";
import { setTimeout } from "node:timers";
import { reply, startNode } from "rookery";
import { type ErlangEvents, t } from "rookery/erlang";
import { setup } from "xstate";

/** `{:quote, "tea"}` in Elixir, `{ type: "quote", item: "tea" }` here. */
const quotes = {
  quote: { item: t.text, reply: t.union(t.int, t.atom("sold_out")) },
};

const node = await startNode({
  name: "prices@127.0.0.1",
  topologies: {}, // no discovery on the network
  // Elixir sends plain text by default.
  distribution: { cookie: "biscuit", tls: false, connect: ["shop@127.0.0.1"] },
});

const stock = node.process("Elixir.Shop.Stock@shop@127.0.0.1", {
  left: { article: t.text, reply: t.int },
});

const prices = setup({
  types: { events: {} as ErlangEvents<typeof quotes> },
  actions: {
    quote: reply(async ({ event }) => {
      const left = await stock.ask({ type: "left", article: event.item });
      return left > 0 ? 250 : "sold_out";
    }),
  },
}).createMachine({ on: { quote: { actions: "quote" } } });

node.spawn("prices", prices, { erlang: quotes, global: "prices" });
console.log("The service runs. Press Ctrl+C to stop it.");

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
