/**
 * A counter on bare `node:net`, for one caller: a byte asks, and four bytes answer.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { role, takeLoads } from "./process.js";

const address = { host: "127.0.0.1", port: 6_003, noDelay: true };

if (role === "callee") {
  const server = createServer(address, (socket) => {
    let count = 0;
    socket.on("data", ([n]) => {
      const answer = Buffer.allocUnsafe(4);
      answer.writeUInt32BE(count += n);
      socket.write(answer);
    });
  });
  await once(server.listen(address), "listening");
}

await takeLoads(() => {
  let answered;
  const socket = connect(address);
  socket.on("data", (bytes) => answered(bytes.readUInt32BE()));
  return ({ n }) =>
    new Promise((resolve) => {
      answered = resolve;
      socket.write(Uint8Array.of(n));
    });
});
