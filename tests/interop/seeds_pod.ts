/**
 * A pod that publishes ten events a second, and prints those that it gets. Arguments: its number, and perhaps `ip`.
 *
 * @module
 */
import process from "node:process";
import { defineOverlay, startNode } from "rookery";

const [from = "", ip] = process.argv.slice(2);
const symmetric_key = "32 random characters, not a word";
const node = await startNode({
  overlays: { town: { symmetric_key, seeds: "web", ...ip && { ip } } },
});
const town = defineOverlay<{ type: "tick"; from: string; n: number }>("town")
  .via(node);

const listensSinceMs = performance.now(), heard = new Set<string>();
town.on("tick", (event) => {
  const isFirstOfOlder = event.from < from && !heard.has(event.from);
  if (isFirstOfOlder && performance.now() - listensSinceMs > 1_000) {
    console.log(`late ${event.from}`);
  }
  heard.add(event.from);
  console.log(`got ${event.from} ${event.n}`);
}, {
  onMissed: () => console.log("a gap"),
});
let n = 0;
const timer = setInterval(
  () => town.publish({ type: "tick", from, n: ++n }),
  100,
);

await new Promise((stop) => process.on("SIGTERM", stop));
clearInterval(timer);
await node.stop();
console.log(`sent ${n}`);
process.exit();
