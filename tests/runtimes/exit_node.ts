/**
 * A node that counts events, or a script that sends it some and exits without `stop()`. Arguments: the EPMD port, its
 * name, `tls` or `plain`, and for a script its steps. A step is a key of `actions`, the size of an event, or a number of
 * events and their size, as in `3000x50`.
 *
 * @module
 */
import process from "node:process";
import { setImmediate } from "node:timers";
import { createMachine } from "xstate";
import { type NodeEvent, startNode } from "../../mod.ts";
import { markHarmless } from "../../src/ports/rejections.ts";
import { uncaughtCount } from "../../src/ports/uncaught.ts";

const [epmdPort, name = "", transport, ...steps] = process.argv.slice(2);
let count = 0;
const counter = createMachine({
  types: {} as { events: { type: "add"; text: string } },
  on: { add: { actions: () => count++ } },
});
const isHost = steps.length === 0;
const printDown = (event: NodeEvent): void => {
  if (event.type !== "node_down") return;
  console.log(`${event.node} has sent ${count}`);
  count = 0;
};
const node = await startNode<Record<string, typeof counter>>(
  {
    name: `${name}@127.0.0.1`,
    topologies: {},
    distribution: {
      cookie: "biscuit",
      epmd_port: Number(epmdPort),
      ...transport === "plain" && { tls: false },
    },
  },
  undefined,
  isHost ? printDown : undefined,
);
if (isHost) {
  node.spawn("counter", counter);
  console.log("ready");
} else {
  if (steps.includes("logs")) {
    addEventListener("error", () => {});
    addEventListener("unhandledrejection", () => {});
  }
  if (steps.includes("survives")) {
    addEventListener("error", (event) => event.preventDefault());
  }
  await node.connect(`${transport}@127.0.0.1`);
  const actor = node.actor("counter");
  await actor.snapshot();
  const harmless = new Error("harmless");
  const actions: Record<string, () => unknown> = {
    microtask: () => {},
    tick: () => new Promise((done) => process.nextTick(done)),
    immediate: () => new Promise((done) => setImmediate(done)),
    timer: () => new Promise((done) => setTimeout(done, 0)),
    throw: () =>
      new Promise(() =>
        process.nextTick(() => {
          throw new Error("crash");
        })
      ),
    reject: () => Promise.reject(new Error("crash")),
    // Durable actors add these listeners.
    durable() {
      uncaughtCount();
      markHarmless(harmless);
    },
    harmless: () => void Promise.reject(harmless),
    handled() {
      addEventListener("error", (event) => event.preventDefault());
      queueMicrotask(() => {
        throw new Error("handled");
      });
    },
    // These two have added their listeners before the connection opened.
    logs: () => {},
    survives: () =>
      queueMicrotask(() => {
        throw new Error("handled");
      }),
    ask: () => actor.snapshot(),
  };
  for (const step of steps) {
    if (step in actions) await actions[step]!();
    else {
      const [size, times = 1] = step.split("x").map(Number).reverse();
      const event = { type: "add", text: "x".repeat(size!) } as const;
      for (let n = 0; n < times; n++) actor.send(event);
    }
  }
  process.exit();
}
