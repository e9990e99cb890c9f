/**
 * The bytes of an optimistic edit, beside those of a `send`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { SimTcpSocket } from "../../src/sim/tcp_socket.ts";
import { numbers, room } from "./room.ts";

/** Of 100 events from five clients on sockets, to a room with a view of 20 kB on another node. */
async function bytesOf(
  storeOf: (actor: any) => any,
): Promise<Record<string, number>> {
  await using world = await room({ socket: true }, {}, true);
  using made = new DisposableStack();
  const bytes = { clients: 0, nodes: 0 }, { prototype } = SimTcpSocket;
  const write = made.adopt(
    prototype.write,
    (original) => prototype.write = original,
  );
  prototype.write = function (data) {
    bytes.nodes += data.length;
    return write.call(this, data);
  };
  class WebSocket
    extends world.socketClass((text) => (bytes.clients += text.length, 1)) {
    constructor() {
      super();
      const { send } = this;
      this.send = (text: string) => (bytes.clients += text.length, send(text));
    }
  }
  world.own.send({ type: "add", text: "words".repeat(4_000) });
  const stores = numbers(5).map(() => storeOf(world.page({ WebSocket })));
  for (const store of stores) store.subscribe({});
  await world.pass(2_000);
  bytes.clients = bytes.nodes = 0;
  for (const n of numbers(100)) {
    stores[n % 5].send({ type: "move", n });
    await world.pass(n < 50 ? 10 : 200);
  }
  await world.pass(3_000);
  assert.deepEqual(
    stores.map((store) => store.getSnapshot().moves),
    Array(5).fill(100),
  );
  return { ...bytes };
}

Deno.test("an edit costs at most 1.2 times the bytes of a send", async () => {
  const plain = await bytesOf((actor) => actor);
  const edits = await bytesOf((actor) =>
    optimistic(actor, ({ moves }: any): any => ({ moves: moves + 1 }))
  );
  for (const [link, bytes] of Object.entries(plain)) {
    assert(
      bytes > 2_000 && edits[link]! <= 1.2 * bytes,
      `${link}: ${edits[link]} and ${bytes} bytes`,
    );
  }
});
