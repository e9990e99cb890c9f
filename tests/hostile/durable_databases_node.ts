/**
 * A node that hosts one of two types: `durable_databases_node.ts TYPE STORE`. Its actor `1` sends numbers to that of the other
 * type, and prints those that it has received. It reads the commands `tell N` and `await N`.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { startNode } from "rookery";
import { refTo } from "rookery/durable";
import { assign, createMachine, sendTo } from "xstate";

if (import.meta.main) {
  const [type = "", store = ""] = process.argv.slice(2);
  const other = type === "order" ? "stock" : "order";
  const node = await startNode({
    name: `${type}${process.pid}@127.0.0.1`,
    distribution: { cookie: "biscuit" },
    durable: { store },
  });
  node.host(
    type,
    createMachine({
      context: { received: [] as number[] },
      on: {
        tell: {
          actions: sendTo(
            () => refTo(other, "1"),
            ({ event }) => ({ ...event, type: "hear" }),
          ),
        },
        hear: {
          actions: assign({
            received: ({ context, event }) => [...context.received, event.n],
          }),
        },
      },
    }),
  );
  console.log("hosting");
  const actor = node.actor(type, "1"), options = { timeoutMs: 50_000 };
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, n] = line.split(" ").map((word) => Number(word) || word);
    if (command === "tell") {
      await actor.ask({ type: "tell", n }, options);
      console.log(`told ${n}`);
    } else {
      const { context } = await actor.waitFor(
        ({ context }) => context.received.includes(n),
        options,
      );
      console.log(`received ${n}: ${context.received}`);
    }
  }
}
