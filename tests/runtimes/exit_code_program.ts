/**
 * A service that consists of one loop, and whose node gives up. The argument says what it does about that.
 *
 * @module
 */
import process from "node:process";
import { startNode } from "rookery";
import { crash } from "rookery/otp";

const reaction = process.argv[2];
const start = () => startNode({ topologies: {}, warnings: false });
const node = await start();
for await (const _ of node.group("workers").changes()) {
  if (reaction === "stops first") await node.stop();
  else crash(node.root, new Error("broken on purpose"));
}
await node.stop();
if (reaction === "handles it") await node.closed.catch(() => {});
if (reaction === "starts another") await (await start()).stop();
if (reaction === "sets a code") process.exitCode = 7;
console.log("the loop has ended");
