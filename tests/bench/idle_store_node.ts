/**
 * The node of `idle_store_bench.ts`. Takes the settings of its store as JSON.
 *
 * @module
 */
import { createMachine } from "xstate";
import { startNode } from "rookery";

const durable = JSON.parse(Deno.args[0]!), patiently = { timeoutMs: 60_000 };
const node = await startNode({ topologies: {}, durable });
node.host("outbox", createMachine({}));
node.host("room", createMachine({}), { store: { everyMs: 1_000 } });
await node.actor("outbox", "main").create(undefined, patiently);
await node.actor("room", "main").snapshot(patiently);
console.log("ready");
