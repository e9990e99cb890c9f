/**
 * Runs a durable account. For each line of its input, a number of callers, it prints the CPU time for each event in µs.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { postpone, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { account, type Deposit, lateAnswer, measure } from "./account.ts";

await using node = await startNode({
  topologies: {},
  warnings: false,
  durable: { store: new MemoryStore() },
});
node.host("account", account(lateAnswer, { deposit: postpone }));
const actor = node.actor("account", "1");
const deposit: Deposit = () =>
  actor.ask({ type: "deposit" }, { timeoutMs: 120_000 });
for await (const callers of createInterface({ input: process.stdin })) {
  console.log(await measure(deposit, 1_000, Number(callers)));
}
