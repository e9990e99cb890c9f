/**
 * Fills an empty store with the program of archive.ts, and exits without stopping its node. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createMachine } from "xstate";
import { crashedAtMs } from "../bank.ts";
import { startArchive, types } from "./archive.ts";

class Price {
  currency = "EUR";

  get cents(): number {
    return 5;
  }
}

const node = await startArchive(Deno.args[0]!, crashedAtMs);
node.spawn("order", createMachine({ context: () => ({ total: new Price() }) }));

// Three of these exceed the budget for finished actors, so `stop()` frees the file.
const scanning = createMachine({
  context: () => ({ title: "a.csv", file: new Uint8Array(20_000_000) }),
  initial: "done",
  states: { done: { type: "final" } },
});
const [scan] = ["scan", "b", "c"].map((name) => node.spawn(name, scanning));
await sleep(100);
scan!.stop();

const value: Record<string, unknown> = {};
for (const name of ["order", "scan"]) {
  const snapshot = await node.actor({ name, node: node.name }).snapshot();
  value[name] = snapshot.context;
}
for (const type of types) {
  await node.actor(type, "1").ask({ type: "keep", value });
}
await sleep(2_000);
console.log("{}");
Deno.exit();
