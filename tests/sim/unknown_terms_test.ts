import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import type { TcpNetwork } from "../../src/ports/world.ts";
import { configuredOnly, eventsOf } from "../support/sim_distribution.ts";

/** `#p{x = 2}` as OTP 29 sends it, and a text whose term has the same length. */
const record = Buffer.from("43000000010077026e727701707701786102", "hex");
const placeholder = "thirteen_char";

function withRecords(tcp: TcpNetwork): TcpNetwork {
  return {
    listen: (at, handlers) => tcp.listen(at, handlers),
    connect(to, handlers) {
      const socket = tcp.connect(to, handlers),
        write = socket.write.bind(socket);
      socket.write = (bytes) => {
        const at = Buffer.from(bytes).indexOf(placeholder);
        if (at >= 0) bytes.set(record, at - 5);
        return write(bytes);
      };
      return socket;
    },
  };
}

Deno.test("a reply with a native record fails its call, and the connection stays", async () => {
  const sim = simulation({ seed: 1 }), events: NodeEvent[] = [];
  const start = (address: string) => {
    const host = sim.host(address);
    return sim.settle(startNode(
      { ...configuredOnly(), name: `app@${address}`, warnings: false },
      { ...host, tcp: withRecords(host.tcp) },
      (event) => events.push(event),
    ));
  };
  const shop = await start("10.0.0.1"), node = await start("10.0.0.2");
  shop.functions({ Shop: { record: () => placeholder, count: () => 3 } });
  await sim.settle(shop.connect(node.name));
  const call = (name: string) =>
    sim.settle(node.erlang.rpc(shop.name, "Elixir.Shop", name, []));
  await assert.rejects(
    call("record"),
    /: A message from \S+ has a term .* native record/,
  );
  assert.equal(await call("count"), 3);
  assert.equal(eventsOf({ events }, "message_dropped").length, 1);
  assert.deepEqual(eventsOf({ events }, "node_down"), []);
  await sim.settle(Promise.all([shop.stop(), node.stop()]));
});
