/**
 * Fills an empty store, prints the ids of its work, and exits without stopping the node. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs, unusual } from "../bank.ts";
import { startTemple } from "./oracle.ts";

const ids: Record<string, string> = {};

async function* answer(question: string, id: string): AsyncGenerator<unknown> {
  ids[question] = id;
  if (question === "empty") return;
  yield `old ${question}`;
  if (question === "done") yield unusual;
  // Lets the entries reach the store.
  await sleep(500);
  if (["failed", "parked"].includes(question)) throw new Error("No omen");
  if (["cancelled", "cut"].includes(question)) await new Promise(() => {});
}

const node = await startTemple(Deno.args[0]!, crashedAtMs, answer, () => {});
const oracle = (key: string) => node.actor("oracle", key);

for (
  const key of [
    "done",
    "empty",
    "failed",
    "cancelled",
    "cut",
    "twice",
    "deleted",
  ]
) {
  await oracle(key).ask({ type: "ask", question: key });
}
await oracle("parked").ask({ type: "insist", question: "parked" });
await oracle("unasked").create();
await sleep(3_000);

await oracle("cancelled").ask({ type: "hush" });
await oracle("twice").ask({ type: "ask", question: "second" });
await oracle("deleted").delete();
await sleep(3_000);
console.log(JSON.stringify(ids, null, 2));
Deno.exit();
