import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { SelfProbe } from "../../../src/ports/tcp/self_probe.ts";
import { needsAddress } from "../../support/system.ts";

Deno.test({
  name:
    "a listener on another loopback address doesn't take its probe for a client",
  ignore: needsAddress("127.0.0.2"),
}, async () => {
  using probe = new SelfProbe();
  const server = createServer().listen(0, "127.0.0.2");
  await once(server, "listening");
  probe.start(server, () => {});
  const [socket] = await once(server, "connection");
  let clients = 0;
  probe.sort(socket, () => {
    clients++;
    socket.destroy();
  });
  await once(socket, "close");
  await once(server.close(), "close");
  assert.equal(clients, 0);
});
