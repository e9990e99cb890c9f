/** Installs fake timers before it imports Rookery, as a setup file does, and stops a node while an action waits for one. */
import FakeTimers from "@sinonjs/fake-timers";
import { createMachine } from "xstate";

FakeTimers.install({
  toFake: [
    "setTimeout",
    "clearTimeout",
    "setInterval",
    "clearInterval",
    "Date",
    "performance",
  ],
});
const { startNode } = await import("rookery");
const { MemoryStore } = await import("rookery/durable");

const notify = () => new Promise((resolve) => setTimeout(resolve, 100));
const node = await startNode({
  topologies: {},
  drain_ms: 200,
  durable: { store: new MemoryStore() },
});
node.host("order", createMachine({ on: { pay: { actions: notify } } }));
await node.actor("order", "1").ask({ type: "pay" });
await node.stop();
console.log("stopped");
