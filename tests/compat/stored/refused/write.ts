/**
 * Fills an empty store with refused events from an inbox and from an outbox. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs, unusual } from "../bank.ts";
import { startLedgers } from "./ledger.ts";

await using node = await startLedgers(Deno.args[0]!, crashedAtMs, true);
for (const entry of [1, unusual]) {
  await node.actor("ledger", "enqueued").enqueue({ type: "book", entry });
}
await node.actor("clerk", "1").ask({ type: "pass" });
await sleep(5_000);
console.log("{}");
