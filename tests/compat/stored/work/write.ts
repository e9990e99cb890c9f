/**
 * Fills an empty store, prints the effect ids of its work, and exits without stopping the node. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs } from "../bank.ts";
import { Sack, startMill } from "./mill.ts";

const effectIds: Record<string, string> = {};

const node = await startMill(Deno.args[0]!, crashedAtMs, (label, effectId) => {
  effectIds[label] = effectId;
  if (label.startsWith("rated")) return Promise.resolve("flour");
  return label.startsWith("limited")
    ? new Promise(() => {})
    : Promise.reject(new Error("No wind"));
}, () => {});

// The order in which they wait is not that of their keys.
for (
  const [type, keys] of [
    ["limited", ["a1", "b1", "a3", "a2", "b2"]],
    ["rated", ["a1", "a2", "a5", "a4", "a3"]],
    ["ratedByKey", ["a1", "a2"]],
    ["retried", ["a1", "a2"]],
  ] as const
) {
  for (const key of keys) {
    await node.actor(type, key).create(`${type} ${key}`);
    await sleep(200);
  }
}

const silo = (key: string) => node.actor("silo", key);
const fill = (
  kilos: number,
) => ({ type: "fill", sack: new Sack(kilos) } as const);

await silo("north").create({ name: "ü'🐦", floor: 1, isDry: true, note: null });
await silo("south").create({ name: "1", floor: -2.5, isDry: false, note: "" });
await silo("north").ask(fill(1));
await silo("north").ask({ type: "fillLater", sack: new Sack(2) });
for (let kilos = 1; kilos <= 40; kilos++) {
  const sack = new Sack(kilos);
  await silo("south").ask({ type: "weigh", sack }, { id: `sack ${kilos}` });
}

const daily = { cron: "0 12 * * *", zone: "Asia/Tokyo" };
await silo("scheduled").schedule("daily", daily, fill(1));
await silo("scheduled").schedule("yearly", { cron: "0 0 1 1 *" }, fill(2));

await silo("watched").create();
silo("watched").on("filled", () => {});
await sleep(1_000);
for (const kilos of [1, 2]) await silo("watched").ask(fill(kilos));

await silo("parked").ask({ type: "jam" });
await sleep(1_000);
await silo("parked").enqueue(fill(1));
const to = silo("parked").ref;
await silo("sender").ask({ type: "pass", sack: new Sack(2), to });

await node.actor("shed", "1").enqueue(fill(1));
await node.actor("shed", "1").enqueue({ type: "ignored" });
await node.actor("shed", "1").enqueue(fill(2));

await sleep(3_000);
console.log(JSON.stringify(effectIds, null, 2));
Deno.exit();
