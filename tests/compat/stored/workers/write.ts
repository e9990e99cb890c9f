/**
 * Fills an empty store with the program of depot.ts, and exits without stopping its last two nodes. See ../../README.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "rookery/client";
import { eventually } from "../../../support/eventually.ts";
import { crashedAtMs, minuteMs } from "../bank.ts";
import { startBare } from "../outcomes/shop.ts";
import {
  type Depot,
  hostDepot,
  hostLabels,
  hostParcels,
  serveDepot,
} from "./depot.ts";

const store = Deno.args[0]!, patient = { timeoutMs: 60 * minuteMs };
const start = async (dateMs: number) =>
  await startBare(store, dateMs) as unknown as Depot;
/** The requests of the page, and the keys of the asks that got `busy`. */
const before: Record<string, string> = {};
const never = new Promise(() => {}), begun: string[] = [];
const closed = new Set<string>();
const driving = Promise.withResolvers<void>();
let isJammed = false;

const node = await start(crashedAtMs);
hostParcels(node, "g");
hostDepot(node, {
  isOpen: (key) => !closed.has(key),
  perform(key, step) {
    begun.push(`${key} ${step}`);
    if (step === "drive") driving.resolve();
    if (["drive", "plan", "pack", "apologize"].includes(step)) return never;
    if (step === "load") return isJammed ? never : sleep(600);
    if (step === "pay") return sleep(3_000);
    if (step === "refund") return undefined;
    if (key === "sale" || key === "late") closed.add(key);
    return Promise.reject("sold out");
  },
}, 1);

// The creations wait, since the only host of labels has left.
{
  await using other = await start(crashedAtMs - minuteMs);
  hostLabels(other);
  await node.actor("label", "0").create({ grams: 0 });
}
for (const grams of [2_000, 3_000]) {
  await node.actor("parcel", `${grams}`).ask({ type: "weigh", grams });
}
// While a host has another index, the ledger says that its values are unknown.
hostParcels(await start(crashedAtMs + minuteMs), "kg");

// Its retry needs a ticket, because its other step runs.
await node.actor("route", "1").create("1");

for (const key of ["refunded", "late"]) {
  const order = node.actor("order", key);
  await order.create(key);
  await assert.rejects(order.result(patient), /sold out/);
  await order.retry();
  await assert.rejects(order.result(patient), /stays failed|without calling/);
}
// These asks are never answered, so nothing awaits them.
void node.actor("shelf", "box").ask({ type: "pack", key: "box" }, patient);
void node.actor("shelf", "sale").ask(
  { type: "sell", key: "sale" },
  { id: "1", ...patient },
);
await eventually(() => assert(begun.includes("sale apologize")));

const api = serveDepot(node, "ada");
const page = connect("http://localhost/api", {
  fetch(url, init) {
    const { method, body } = init ?? {};
    const headers = [...new Headers(init?.headers)];
    const key = /"(page|hasty)"/.exec(`${body}`)?.[1];
    if (key) before[key] ??= JSON.stringify([url, { method, headers, body }]);
    return api(new Request(url, init));
  },
});
await page.actor("dock", "1").ask({ type: "load", key: "page" }, { id: "1" });

// More asks come than can be answered in time. The patient ones still wait when the lines jam.
const busy = { dock: [] as string[], savedDock: [] as string[] };
for (const type of ["dock", "savedDock"] as const) {
  const dock = node.actor(type, "full");
  for (let n = 0; n < 60; n++) {
    // A saved actor refuses only what has joined a line that moves.
    if (n === 10) {
      await dock.waitFor((s) => s.context.loaded.length > 2, patient);
    }
    const key = `${n}`, timeoutMs = n < 40 ? 10_000 : patient.timeoutMs;
    dock.ask({ type: "load", key }, { id: key, timeoutMs })
      .catch(({ code }) => code === "busy" && busy[type].push(key));
  }
}
await eventually(() => assert(busy.dock[0] && busy.savedDock[0]));
isJammed = true;
// A full actor refuses a page in the same way, and its lane keeps that.
for (const key of ["first", "second"]) {
  node.actor("ramp", "1").send({ type: "load", key });
}
await eventually(() => assert(begun.includes("first load")));
await assert.rejects(
  page.actor("ramp", "1").ask(
    { type: "load", key: "hasty" },
    { timeoutMs: 5_000 },
  ),
  { code: "busy" },
);
await sleep(12_000);
for (const [type, keys] of Object.entries(busy)) before[type] = keys.join();

// The ledger has this node's load only until its grants are removed.
const trucks = ["1", "2", "3", "4"];
await Promise.all(trucks.map((key) => node.actor("truck", key).create(key)));
await driving.promise;
console.log(JSON.stringify(before));
Deno.exit();
