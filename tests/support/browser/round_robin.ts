/**
 * A balancer on loopback: `round_robin.ts PORT BACK...`. Passes each connection to the next port that takes it.
 *
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";

const [port, ...backs] = Deno.args.map(Number);
let turn = 0;

createServer(async (front) => {
  front.on("error", () => front.destroy());
  const first = turn++;
  for (const offset of backs.keys()) {
    const back = connect(backs[(first + offset) % backs.length]!, "127.0.0.1");
    if (!await once(back, "connect").catch(() => false)) continue;
    back.on("error", () => front.destroy());
    front.on("close", () => back.destroy());
    return void front.pipe(back).pipe(front);
  }
  front.destroy();
}).listen(port, "127.0.0.1", () => console.log("listening"));
