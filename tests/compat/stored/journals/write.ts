/**
 * Fills an empty store with the program of trips.ts, and exits without stopping its node. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs } from "../bank.ts";
import { startTrips } from "./trips.ts";

const node = await startTrips(Deno.args[0]!, crashedAtMs, {
  isOpen: () => true,
  perform(key, step) {
    if (step === "pay") return sleep(200);
    const isInterrupted = step === "charge" ||
      key === "refunding" && step === "refund" ||
      ["booking", "late"].includes(key) && step === "book";
    if (isInterrupted) return new Promise(() => {});
    // The stack of an error would put the paths of this computer into the store.
    if (step === "book") return Promise.reject("sold out");
  },
});
for (const key of ["booking", "late", "refunding", "refunded", "branches"]) {
  await node.actor("trip", key).create(key);
}
for (const key of ["sold", "declined", "closed"]) {
  node.actor("seat", key).ask({ type: "buy", key }, { id: "1" });
}
// After two seconds, the journals would name the interrupted steps.
await sleep(1_200);
console.log("{}");
Deno.exit();
