/**
 * Orders that ship although their process is killed. Run it in two terminals, and do what it prints:
 *
 *     deno run --allow-net --allow-read --allow-write shop.ts
 *     deno run --allow-net --allow-read --allow-write shop.ts 42
 *
 * @module
 */
import process from "node:process";
import { setTimeout } from "node:timers";
import { type ByKey, startNode } from "rookery";
import { fromPromise, setup } from "xstate";

const seconds = 1_000;

const order = setup({
  types: {
    context: {} as { id: string },
    events: {} as { type: "pay" },
    input: {} as { id: string },
  },
  actions: {
    announce: ({ context: { id } }) =>
      console.log(`Order ${id} is paid. Now type: kill -9 ${process.pid}`),
  },
  actors: {
    // A crash can skip an action, but invoked work runs until its result is stored.
    // It may run twice, so give a real carrier `effectId(self)` as an idempotency key.
    ship: fromPromise<void, { id: string }>(({ input: { id } }) => {
      console.log(`Process ${process.pid} ships order ${id}`);
      return Promise.resolve();
    }),
  },
  delays: { cooling: 15 * seconds }, // three days work as well
}).createMachine({
  context: ({ input }) => input,
  initial: "open",
  states: {
    open: { on: { pay: "paid" } },
    paid: { entry: "announce", after: { cooling: "shipping" } },
    shipping: {
      invoke: {
        src: "ship",
        input: ({ context }) => context,
        onDone: "shipped",
      },
    },
    shipped: { type: "final" },
  },
});

interface Actors {
  order: ByKey<typeof order>;
}

const node = await startNode<Actors>({
  topologies: {}, // no discovery on the network
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
  durable: { store: "orders.db" }, // both processes use this file
});
node.host("order", order, {
  input: (id) => ({ id }),
  deleteDoneAfterMs: 30 * 24 * 3_600_000,
  forgetDeletedAfterMs: 7 * 24 * 3_600_000,
});
console.log("Ready for orders");

const [id] = process.argv.slice(2);
if (id) {
  // With an id, the payment counts once, however often you start the program.
  await node.actor("order", id).ask({ type: "pay" }, { id: `payment ${id}` });
}

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
