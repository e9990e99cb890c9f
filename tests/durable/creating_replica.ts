/** A replica that creates actors until its input ends. It prints a line after the first one, and then how many have failed. */
import { startNode } from "rookery";
import { createMachine } from "xstate";

const [store = "", name] = Deno.args;
const node = await startNode({
  topologies: {},
  warnings: false,
  durable: { store },
});
node.host("order", createMachine({}));
await node.actor("order", name!).create();
console.log("ready");
let isOver = false, failed = 0;
const loops = [1, 2, 3, 4].map(async (loop) => {
  for (let n = 0; !isOver && n < 100_000; n++) {
    await node.actor("order", `${name}.${loop}.${n}`).create(undefined, {
      timeoutMs: 60_000,
    }).catch(() => failed++);
  }
});
await new Response(Deno.stdin.readable).text();
isOver = true;
await Promise.all(loops);
await node.stop();
console.log(failed);
