/**
 * Fills an empty store, prints the effect ids of its work, and exits without stopping the node. See ../README.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { PostgresStore, SqliteStore } from "rookery/durable";
import { crashedAtMs, dayMs, minuteMs, startBank, unusual } from "./bank.ts";

const source = Deno.args[0]!;
const effectIds: Record<string, string> = {};

function work(label: string, effectId: string): Promise<string> {
  effectIds[label] = effectId;
  if (label === "paid") return Promise.resolve("first receipt");
  return ["parked", "failing"].includes(label)
    ? Promise.reject(new Error("The bank is closed"))
    : new Promise(() => {});
}

// Each start is later than the next attempt.
for (let attempt = 0; attempt < 11; attempt++) {
  const dateMs = crashedAtMs - dayMs + attempt * 10 * minuteMs;
  await using node = await startBank(source, dateMs, work);
  if (attempt === 0) await node.actor("order", "parked").ask({ type: "pay" });
  await sleep(2_500);
}

const store = source.startsWith("postgres:")
  ? new PostgresStore(source)
  : new SqliteStore(source);

/** How many more appends of an actor reach the store before the crash. */
const appendsLeft = new Map<string, number>();
const append = store.append.bind(store);
store.append = async (batch) => {
  const passed = batch.filter(({ id }) => {
    const left = appendsLeft.get(id) ?? Infinity;
    appendsLeft.set(id, left - 1);
    return left > 0;
  });
  const accepted = await append(passed);
  return batch.map((one) => accepted[passed.indexOf(one)] ?? false);
};

const node = await startBank(store, crashedAtMs, work);

for (
  const [key, type] of Object.entries({
    running: "pay",
    paid: "pay",
    deleted: "pay",
    failing: "pay",
    overdue: "reserve",
    cooling: "cool",
    reminded: "remind",
    forgotten: "remind",
    done: "ship",
  })
) await node.actor("order", key).ask({ type }, { id: "first" });
await node.actor("order", "deleted").delete();

for (const label of ["first in context", "second in context"]) {
  await node.actor("shipment", "1").ask({ type: "add", label });
}

const saver = node.actor("account", "saver");
await saver.ask({ type: "deposit", cents: 5 }, { id: "five" });
await saver.ask({ type: "deposit", cents: 7 }, { id: "seven" });
await saver.ask({ type: "credit", cents: 1 }, { id: "one" });

const frozen = node.actor("account", "ü/'🐦");
await frozen.ask({ type: "open", memo: unusual });
await frozen.ask({ type: "upgrade" });
await frozen.ask({ type: "freeze" });

const from = (key: string) => node.actor("account", `from ${key}`);
const to = (key: string) => node.actor("account", `to ${key}`);
const arrival = (key: string, count: number) =>
  to(key).waitFor(({ context }) => context.credits.length === count);

// In each pair, one transfer is complete.
for (const key of ["waiting", "processed", "closed", "erased", "scheduled"]) {
  await from(key).ask({ type: "open", payee: to(key).ref });
  await from(key).ask({ type: "transfer", cents: 1 });
  await arrival(key, 1);
}
await sleep(1_000);
await from("scheduled").ask({ type: "schedule", cents: 2 });

// The recipient has processed the second, but the sender doesn't know.
for (const key of ["processed", "erased"]) {
  appendsLeft.set(`account/from ${key}`, 1);
  await from(key).ask({ type: "transfer", cents: 2 });
  await arrival(key, 2);
}
await to("erased").delete();

// The second and the third haven't arrived.
for (const key of ["waiting", "closed"]) {
  appendsLeft.set(`account/to ${key}`, 0);
  await from(key).ask({ type: "transfer", cents: 2 });
  await from(key).ask({ type: "transfer", cents: 3 });
}
await from("closed").delete();

assert.equal((await store.list({ status: "parked", limit: 9 })).length, 1);
console.log(JSON.stringify(effectIds, null, 2));
await store[Symbol.asyncDispose]();
Deno.exit();
