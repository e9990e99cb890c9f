/**
 * A node that counts events, or a script that sends it some and exits without `stop()`. Arguments: the EPMD port, its
 * name, `tls` or `plain`, and for a script the sizes of its events. For `tick` in place of a size, it awaits a tick.
 *
 * @module
 */
import process from "node:process";
import { createMachine } from "xstate";
import { type NodeEvent, startNode } from "../../mod.ts";

const [epmdPort, name = "", transport, ...steps] = process.argv.slice(2);
const counter = createMachine({
  types: {} as { events: { type: "add"; from: string; text: string } },
  on: { add: { actions: ({ event }) => console.log(event.from) } },
});
const isHost = steps.length === 0;
const printDown = (event: NodeEvent): void => {
  if (event.type === "node_down") console.log(`${event.node} is down`);
};
const node = await startNode<Record<string, typeof counter>>(
  {
    name: `${name}@127.0.0.1`,
    topologies: {},
    distribution: {
      cookie: "biscuit",
      epmd_port: Number(epmdPort),
      tls: transport === "tls",
    },
  },
  undefined,
  isHost ? printDown : undefined,
);
if (isHost) {
  node.spawn("counter", counter);
  console.log("ready");
} else {
  await node.connect(`${transport}@127.0.0.1`);
  const actor = node.actor("counter");
  await actor.snapshot();
  // Until the event loop has confirmed the writes so far.
  await new Promise((done) => setTimeout(done, 100));
  for (const step of steps) {
    if (step === "tick") await new Promise((done) => process.nextTick(done));
    else actor.send({ type: "add", from: name, text: "x".repeat(+step) });
  }
  process.exit();
}
