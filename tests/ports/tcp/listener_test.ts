import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { tcpNetwork } from "../../../src/ports/tcp/network.ts";
import { SelfProbe } from "../../../src/ports/tcp/self_probe.ts";
import { needsAddress } from "../../support/system.ts";

/** A server that probes itself, and a connection from `localAddress` that it accepted. */
async function accepted(localAddress: string) {
  const server = createServer().listen(0, "0.0.0.0");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: "127.0.0.1", port, localAddress });
  client.on("error", () => {});
  const [socket] = await once(server, "connection") as [Socket];
  const probe = new SelfProbe();
  probe.start(server, () => {});
  return {
    socket,
    probe,
    async [Symbol.asyncDispose]() {
      probe[Symbol.dispose]();
      for (const end of [client, socket]) end.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

Deno.test({
  name:
    "a connection from another address doesn't wait for a listener's own probe",
  ignore: needsAddress("127.0.0.2"),
}, async () => {
  await using server = await accepted("127.0.0.2");
  let sorted = 0;
  server.probe.sort(server.socket, () => sorted++);
  assert.equal(sorted, 1);
});

Deno.test("a connection that is reset while a listener probes itself is forgotten", async () => {
  await using server = await accepted("127.0.0.1");
  let sorted = 0;
  server.probe.sort(server.socket, () => sorted++);
  const closed = new Promise((resolve) => server.socket.once("close", resolve));
  server.socket.destroy(new Error("reset"));
  await closed;
  assert.equal(sorted, 0);
});

Deno.test("a closed connection makes room at once, although its peer keeps it open", async () => {
  const bound = Promise.withResolvers<number>();
  let isReleased = false;
  let evict = () => {};
  const connections = {
    admit(_address: string, given: () => void) {
      evict = given;
      return { prove() {}, release: () => void (isReleased = true) };
    },
  };
  const listener = tcpNetwork.listen(
    { address: "127.0.0.1", port: 0, connections },
    {
      listening: ({ port }) => bound.resolve(port),
      accepted: () => undefined,
      failed: ({ message }) => bound.reject(new Error(message)),
    },
  );
  const port = await bound.promise;
  const client = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
  client.on("error", () => {});
  client.resume();
  await once(client, "end");
  evict();
  // Far fewer turns of the event loop than pass while a connection lingers.
  for (let turn = 0; turn < 20; turn++) await setImmediate();
  assert(isReleased);
  client.destroy();
  listener.close();
  await tcpNetwork.settled!();
});
