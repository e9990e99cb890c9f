/**
 * Fills an empty store with the program of shop.ts, and exits without stopping its last node. See ../../README.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "rookery/client";
import { eventually } from "../../../support/eventually.ts";
import { crashedAtMs, minuteMs } from "../bank.ts";
import {
  hostExperts,
  hostShop,
  hostTrials,
  serveShop,
  startBare,
} from "./shop.ts";

const store = Deno.args[0]!, patient = { timeoutMs: 60 * minuteMs };
/** The ids of steps, and the requests of the page. */
const before: Record<string, string> = {};

// Two trial periods end while no host runs. One is cancelled before its end, and one after it.
{
  await using node = await startBare(store, crashedAtMs - 30 * minuteMs);
  hostTrials(node);
  for (const key of ["early", "late"]) {
    await node.actor("trial", key).ask({ type: "start" });
  }
  await node.actor("inquiry", "1").create();
  await eventually(async () => assert.equal(await node.count("expert"), 1));
}
// A child ends in time, while no host of its parent runs.
{
  await using node = await startBare(store, crashedAtMs - 26 * minuteMs);
  hostExperts(node);
  const { key } = (await node.list("expert")).actors[0]!;
  await node.actor("expert", key).ask({ type: "answer" });
}
for (const [key, minutes] of [["early", 25], ["late", 15]] as const) {
  await using node = await startBare(store, crashedAtMs - minutes * minuteMs);
  await node.actor("trial", key).enqueue({ type: "cancel" });
}

const node = await startBare(store, crashedAtMs);
hostShop(node, (name, id) => {
  before[name] = id;
  if (name === "charge") return new Promise(() => {});
  if (name !== "format") return Promise.resolve(`first ${name}`);
  // The stack of an error would put the paths of this computer into the store.
  const error = Object.assign(new RangeError("too wide"), { stack: "" });
  return Promise.reject(error);
});

await node.actor("guest", "1").ask({ type: "greet" });

for (const type of ["wallet", "savedWallet"] as const) {
  const wallet = node.actor(type, "1");
  await wallet.ask({ type: "add", cents: 5 }, { id: "gift" });
  await assert.rejects(wallet.ask({ type: "take", cents: 7 }, { id: "tea" }));
  await wallet.ask({ type: "add", cents: 100 });
  await wallet.ask({ type: "redeem" });
  await wallet.ask({ type: "note", note: new URL("https://shop.example/a?b") });
  const note = await node.actor("counter", "1").snapshot();
  await wallet.ask({ type: "note", note });
}

// A saved actor keeps only digests of the ids before its latest 1,024.
for (let n = 0; n < 1_030; n++) {
  const busy = node.actor("savedWallet", "busy");
  await busy.ask({ type: "add", cents: 1 }, { id: `${n}` });
}

const api = serveShop(node);
const page = connect("http://localhost/api", {
  fetch(url, init) {
    const { method, body } = init ?? {};
    const headers = [...new Headers(init?.headers)];
    const type = /add|take/.exec(`${body}`)?.[0];
    if (type) before[type] = JSON.stringify([url, { method, headers, body }]);
    return api(new Request(url, init));
  },
}).actor("wallet", "page");
await assert.rejects(page.ask({ type: "take", cents: 2 }));
await page.ask({ type: "add", cents: 3 });

await node.actor("report", "1").create(undefined);
await assert.rejects(node.actor("report", "1").result(), /too wide/);

// The counter has room for two of these, so it moves the others from the outbox into its inbox.
for (let n = 0; n < 5; n++) {
  await node.actor("buyer", "1").ask({ type: "order", n });
}

// These asks are never answered, so nothing awaits them. They are so many that each gets a row.
const paying = node.actor("wallet", "paying");
void paying.ask({ type: "pay" }, { id: "pay", ...patient });
await eventually(() => assert(before.charge));
for (let n = 0; n < 50; n++) {
  void paying.ask({ type: "note", note: n }, { id: `${n}`, ...patient });
}
await sleep(10_000);
console.log(JSON.stringify(before));
Deno.exit();
