import assert from "node:assert/strict";
import { Socket } from "node:dgram";
import { udpNetwork } from "../../../src/ports/udp/network.ts";

/** How many failures a socket reports if the platform emits `count` receive errors. */
async function failuresAfter(code: string, count: number) {
  const { bind } = Socket.prototype, opened: Socket[] = [];
  Socket.prototype.bind = function (this: Socket, ...given: unknown[]) {
    opened.push(this);
    return Reflect.apply(bind, this, given);
  };
  const { promise, resolve: bound } = Promise.withResolvers();
  let failures = 0;
  const socket = udpNetwork.open(
    {
      address: "127.0.0.1",
      port: 0,
      shared: false,
      broadcast: false,
      receiveBytesMax: 64,
    },
    { bound, datagram() {}, failed: () => failures++ },
  );
  await promise;
  Socket.prototype.bind = bind;
  const error = Object.assign(new Error(`recvmsg ${code}`), { code });
  for (let n = 0; n < count; n++) opened[0]!.emit("error", error);
  socket.close();
  await udpNetwork.settled!();
  return failures;
}

Deno.test("the receive errors with which Windows reports a lost datagram don't break a socket", async () => {
  for (const code of ["UNKNOWN", "ECONNRESET", "EMSGSIZE"]) {
    assert.equal(await failuresAfter(code, 500), 0, code);
  }
});

Deno.test("another receive error breaks a socket, and so do endless ones", async () => {
  assert.equal(await failuresAfter("EBADF", 1), 1);
  assert.equal(await failuresAfter("UNKNOWN", 10_000), 1);
});
