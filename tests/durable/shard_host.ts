/**
 * Hosts one shard for `postgres_shards_test.ts` until SIGTERM. Its arguments are the type, and the node's settings as JSON.
 *
 * @module
 */
import process from "node:process";
import { startNode } from "rookery";
import { refTo } from "rookery/durable";
import { type AnyEventObject, assign, createMachine, sendTo } from "xstate";
import { typeOf } from "../../docs/examples/bank/account.ts";

/** Keeps the number of each deposit, by its sender. */
const account = createMachine({
  types: { events: {} as AnyEventObject },
  context: { received: {} as Record<string, number[]> },
  on: {
    transfer: {
      actions: sendTo(
        ({ event }) => refTo(typeOf(event.to), event.to),
        ({ event: { from, n } }) => ({ type: "deposit", from, n }),
      ),
    },
    deposit: {
      actions: assign(({ context: { received }, event: { from, n } }) => ({
        received: { ...received, [from]: [...received[from] ?? [], n] },
      })),
    },
  },
});

const [type, settings] = process.argv.slice(2);
const stopped = new Promise((stop) => process.on("SIGTERM", stop));
const node = await startNode(JSON.parse(settings!));
node.host(type!, account);
console.log("ready");
await stopped;
await node.stop();
