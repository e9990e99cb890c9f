/** A replica that hosts `desk` until its input ends. It prints a line when it is ready. */
import { startNode } from "rookery";
import { desk } from "./desk.ts";

const node = await startNode({
  topologies: {},
  warnings: false,
  durable: { store: Deno.args[0]!, lease_ms: 2_000 },
});
node.host("desk", desk);
console.log("ready");
await new Response(Deno.stdin.readable).text();
await node.stop();
