// An order whose parcel is a durable actor of its own.
import { startNode } from "rookery";
import { fromDurable, MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";

const parcel = createMachine({
  initial: "packing",
  states: { packing: { after: { 10: "sent" } }, sent: { type: "final" } },
});
const order = createMachine(
  {
    initial: "open",
    states: {
      open: { on: { pay: "shipping" } },
      shipping: { invoke: { src: "parcel", onDone: "done" } },
      done: { type: "final" },
    },
  },
  { actors: { parcel: fromDurable<typeof parcel>("parcel") } },
);

const node = await startNode({
  topologies: {}, // one process needs no discovery
  durable: { store: new MemoryStore() },
});
node.host("parcel", parcel);
node.host("order", order);

const actor = node.actor("order", "42");
await actor.ask({ type: "pay" });
await actor.waitFor((state) => state.matches("done"));
await node.stop();
