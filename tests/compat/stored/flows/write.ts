/**
 * Fills an empty store, prints the ids of its steps, and exits without stopping the node. See ../../README.md.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { crashedAtMs, unusual } from "../bank.ts";
import { startPort } from "./port.ts";

const ids: Record<string, string> = {};

const interrupted = [
  ...["middle pay", "invoked pay", "child pay", "first book", "caught refund"],
  ...["parallel pay", "settled mail", "cut signal 3"],
];
const failing = ["caught", "settled", "parked", "paused", "doomed"].map((key) =>
  `${key} pay`
);

const node = await startPort(Deno.args[0]!, crashedAtMs, (label, id) => {
  if (id) ids[label] = id;
  if (interrupted.includes(label)) return new Promise(() => {});
  if (failing.includes(label)) {
    return Promise.reject(new RangeError("No money"));
  }
  if (label === "whole signal 3") return Promise.resolve(null);
  return Promise.resolve(label === "middle book" ? unusual : `old ${label}`);
});

for (
  const key of [
    "first",
    "middle",
    "caught",
    "parallel",
    "settled",
    "parked",
    "finished",
  ]
) {
  await node.actor("trip", key).create(key);
}
for (const key of ["paused", "doomed"]) {
  await node.actor("patientTrip", key).create(key);
}
await node.actor("agency", "1").create();

for (const key of ["whole", "cut", "deleted"]) {
  for (const value of ["one", unusual, "three"]) {
    await node.actor("radio", key).ask({ type: "note", value });
  }
}
for (const key of ["whole", "cut"]) {
  await node.actor("radio", key).ask({ type: "listen" });
}
await node.actor("radio", "deleted").delete();

const ship = (key: string) => node.actor("ship", key);
for (const key of ["waits", "leaves", "deleted", "over"]) {
  await ship(key).ask({ type: "crate" });
  await ship(key).ask({ type: "pass", event: { type: "load", kilos: 1 } });
}
await ship("over").ask({ type: "pass", event: { type: "seal" } });
await ship("child").ask({ type: "trip" });
for (const key of ["unborn", "regrets"]) {
  await ship(key).ask({ type: "barrel" });
  for (const kilos of [1, 2]) {
    await ship(key).ask({ type: "pass", event: { type: "load", kilos } });
  }
}
await ship("regrets").ask({ type: "leave" });

await sleep(4_000);
console.log(JSON.stringify(ids, null, 2));
Deno.exit();
