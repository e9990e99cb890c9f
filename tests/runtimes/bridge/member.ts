/**
 * A node or a client for `bridge_test.ts`. It obeys one command a line, and prints its events and gaps.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { connectOverlay, defineOverlay, startNode } from "../../../mod.ts";

const [kind, name] = process.argv.slice(2);
const symmetric_key = "32 random characters, not a word";
const settings = { symmetric_key, member_name: name! };
const node = kind === "node"
  ? await startNode({ topologies: {}, overlays: { town: settings } })
  : undefined;
const town = defineOverlay<{ type: string; data: string }>("town").via(
  node ??
    await connectOverlay({ ...settings, overlay: "town", answer_within: 0 }),
);

for await (const line of createInterface({ input: process.stdin })) {
  const [command, type = "", bytes = "0"] = line.split(" ");
  if (command === "listen") {
    town.on(type, ({ data }) => console.log(`got ${type} ${data.length}`), {
      onMissed: () => console.log(`gap ${type}`),
    });
  } else if (command === "publish") {
    town.publish({ type, data: "x".repeat(Number(bytes)) });
  } else if (command === "flush") {
    await town.flush();
  } else if (command === "await") {
    const known = () => JSON.stringify(node!.overlays.subscriptions("town"));
    while (!known().includes(`"${type}"`)) await sleep(50);
  }
  console.log(`done ${line}`);
}
