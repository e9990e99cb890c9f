// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { connect } from "rookery/client";
import { REVISION } from "../../src/protocol/served.ts";
import { identify, openSocket, post, target } from "./raw_client.ts";
import { room } from "./room.ts";

const others = [
  [REVISION - 1, /revision 3 .* revision 4\. Reload the page/],
  [REVISION + 1, /revision 5 .* revision 4\. Upgrade Rookery on the server/],
] as const;

for (const [revision, advice] of others) {
  for (const options of [{}, { batches: true }, { socket: true }]) {
    const name = `revision ${revision} with ${JSON.stringify(options)}`;
    Deno.test(`a client that changes to ${name} gets a clear error for everything, and stops trying`, async () => {
      await using world = await room({ identify: () => "ann", ...options });
      let isOther = false, attempts = 0;
      const stated = (text: string): string =>
        isOther ? text.replace(/(revision"?[:=])\d+/, `$1${revision}`) : text;
      const client = connect<any>("http://localhost/api", {
        clock: world.clock,
        fetch(url, init) {
          attempts++;
          const headers = new Headers(init.headers);
          headers.set("accept", stated(headers.get("accept")!));
          const body = stated(init.body as string);
          return world.apis[0](new Request(url, { ...init, headers, body }));
        },
        WebSocket: class extends world.socketClass() {
          constructor() {
            super();
            attempts++;
            const { send } = this;
            this.send = (text: string) => send(stated(text));
          }
        } as any,
      });
      world.clients.push(client);
      const page: any = client.actor("room", "1"), errors: any[] = [];
      // From this answer, the client learns of batches and sockets.
      await world.sim.settle(page.snapshot());
      isOther = true;
      const note = (error: unknown) => void errors.push(error);
      page.subscribe({ error: note });
      page.snapshot().catch(note);
      page.send({ type: "move", n: 1 }).catch(note);
      page.ask({ type: "move", n: 2 }).catch(note);
      await world.pass(2_000);
      assert.equal(errors.length, 4);
      for (const { code, message, isUncertain } of errors) {
        assert.deepEqual([code, isUncertain], ["invalid", false]);
        assert.match(message, advice);
      }
      attempts = 0;
      await world.pass(300_000);
      assert.deepEqual(
        [attempts, client.connection.getSnapshot().status, world.taken],
        [0, "refused", []],
      );
    });
  }
}

Deno.test("streams and sockets must state the server's revision, and a plain call needs none", async () => {
  await using world = await room({ socket: true, identify });
  for (const revision of [undefined, "4", REVISION - 1, REVISION + 1]) {
    const body = { revision, subscriptions: [target] };
    const response = await world.sim.settle(post(world, "ann", "stream", body));
    assert.equal(response.status, 400);
    assert.match((await response.json()).detail, /server speaks revision 4/);
    const socket = await openSocket(world, "ann", { hello: { revision } });
    assert.deepEqual([socket.got, socket.isClosed], [["rookery"], true]);
  }
  assert((await world.sim.settle(post(world, "ann", "snapshot", target))).ok);
});
