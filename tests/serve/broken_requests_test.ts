/**
 * Requests that reach `listener` and `accept` through node:http, and are malformed or never complete.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { room } from "./room.ts";

const halfPost = "POST /api/snapshot HTTP/1.1\r\nhost: localhost\r\n" +
  "content-type: application/json\r\ncontent-length: 100\r\n\r\n{";

/** Sends this text to a server, and resolves once that has a request. The test passes the request on. */
async function arrived(text: string) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as any).port, "127.0.0.1");
  client.write(text);
  const [incoming, outgoing] = await once(server, "request");
  return {
    ...{ client, incoming, outgoing },
    head: async () => String((await once(client, "data"))[0]),
    async [Symbol.asyncDispose]() {
      client.destroy();
      server.closeAllConnections();
      await once(server.close(), "close");
    },
  };
}

Deno.test("a request whose host is no name is refused, and no error of the server", async () => {
  await using world = await room({ socket: true });
  await using link = await arrived("GET /api HTTP/1.1\r\nhost: a/b\r\n\r\n");
  const log: string[] = [];
  world.apis[0].accept({
    send: (text: string) => log.push(text),
    close: () => log.push("closed"),
  }, link.incoming);
  world.apis[0].listener(link.incoming, link.outgoing);
  assert.match(await link.head(), /^HTTP\/1.1 400/);
  await world.pass(1);
  assert.deepEqual([log, world.errors], [["closed"], []]);
});

Deno.test("a body that doesn't arrive in time ends its connection", async () => {
  await using world = await room({ limits: { bodyMs: 1_000 } });
  await using link = await arrived(halfPost);
  const head = link.head();
  world.apis[0].listener(link.incoming, link.outgoing);
  await world.pass(1_100);
  assert.match(await head, /^HTTP\/1.1 408.*connection: close/is);
});

Deno.test("a client that has left during earlier middleware leaves no timer", async () => {
  await using world = await room();
  await using link = await arrived(halfPost);
  await world.pass(1);
  const timers = world.sim.clock.timersWaiting;
  link.client.destroy();
  await new Promise((closed) => link.outgoing.once("close", closed));
  world.apis[0].listener(link.incoming, link.outgoing);
  await world.pass(1);
  assert.equal(world.sim.clock.timersWaiting, timers);
});
