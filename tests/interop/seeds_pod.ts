/**
 * A pod that publishes ten events a second, and prints those that it gets. Arguments: its number, and perhaps `ip`.
 * It also prints when it began to listen, and each period in which its timers didn't run.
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

let ranAtMs = Date.now();
console.log(`listens ${ranAtMs}`);
setInterval(() => {
  const nowMs = Date.now();
  if (nowMs - ranAtMs > 50) console.log(`stalled ${ranAtMs} ${nowMs}`);
  ranAtMs = nowMs;
}, 20);

town.on("tick", ({ from, n }) => console.log(`got ${from} ${n}`), {
  onMissed: () => console.log(`gap ${Date.now()}`),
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
