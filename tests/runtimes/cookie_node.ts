/**
 * A node with only a cookie. It prints a line when it runs and for refusals, with their total, and obeys one command per line of input:
 * `connect NODE`, `call NODE`, or `exit NODE COUNT`, which sends that many events of 1 kB and exits at once.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { assign, createMachine } from "xstate";
import { startNode } from "../../mod.ts";

const [name = "", cookie = "", epmdPort] = process.argv.slice(2);
const counter = createMachine({
  types: {} as { events: { type: "add"; text: string } },
  context: { count: 0 },
  on: { add: { actions: assign({ count: (it) => it.context.count + 1 }) } },
});
let refusals = 0;
const node = await startNode<Record<string, typeof counter>>(
  {
    name: `${name}@127.0.0.1`,
    topologies: {},
    warnings: false,
    distribution: { cookie, epmd_port: Number(epmdPort), connect_all: false },
  },
  undefined,
  (event) => {
    if (event.type !== "connections_refused") return;
    console.log(`refused ${event.reason} ${refusals += event.count}`);
  },
);
node.spawn(name, counter);
console.log("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const [command, other = "", count] = line.split(" ");
  try {
    await node.connect(`${other}@127.0.0.1`);
    if (command === "connect") {
      console.log(`${other} is connected`);
      continue;
    }
    const { context } = await node.actor(other).snapshot();
    if (command === "exit") {
      for (let n = 0; n < Number(count); n++) {
        node.actor(other).send({ type: "add", text: "x".repeat(1_000) });
        if (n % 10 === 0) await Promise.resolve();
      }
      process.exit();
    }
    await node.disconnect(`${other}@127.0.0.1`);
    console.log(`${other} has ${context.count}`);
  } catch (error) {
    console.log(`${other} fails: ${(error as { reason: string }).reason}`);
  }
}
await node.stop();
