/** Makes some transfers, and lists all accounts. It needs running hosts, but no store: `deno run -A teller.ts` */
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { typeOf } from "./account.ts";
import { type Actors, listAccounts, settings } from "./cluster.ts";

const node = await startNode<Actors>(settings);
const accountOf = (key: string) => node.actor(typeOf(key), key);
const timeoutMs = 60_000; // long enough for a small shard to move

// With an id, this counts once, however often you run the program.
await accountOf("ann").ask(
  { type: "deposit", cents: 10_000 },
  { id: "opening", timeoutMs },
);

for (const to of ["bob", "cleo", "dan", "eve", "finn"]) {
  const balance = async () =>
    (await accountOf(to).snapshot({ timeoutMs })).context.cents;
  const before = await balance();
  const result = await accountOf("ann").ask(
    { type: "transfer", to, cents: 100 },
    { timeoutMs },
  );
  console.log(`100 cents from ann to ${to}: ${result}`);
  // The answer confirms the debit. Until the deposit follows, a list would show the money in neither account.
  while (result === "sent" && await balance() === before) await sleep(20);
}

for await (const { key, fields } of listAccounts(node)) {
  console.log(`${typeOf(key)}/${key} has ${fields?.cents} cents`);
}
await node.stop();
