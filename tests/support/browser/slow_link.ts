/**
 * A proxy on loopback whose connections share a bandwidth in each direction.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

const PACKET_BYTES = 1_500;

export async function slowLinkTo(port: number, kbitPerSecond: number) {
  const up = { freeAtMs: 0 }, down = { ...up };
  const sockets: net.Socket[] = [], carried: Promise<unknown>[] = [];
  function carry(from: net.Socket, to: net.Socket, way: typeof up): void {
    async function* paced(chunks: AsyncIterable<Uint8Array>) {
      for await (const chunk of chunks) {
        for (
          let at = 0;
          at < chunk.length && !to.destroyed;
          at += PACKET_BYTES
        ) {
          const packet = chunk.subarray(at, at + PACKET_BYTES),
            nowMs = performance.now();
          way.freeAtMs = Math.max(way.freeAtMs, nowMs) +
            packet.length * 8 / kbitPerSecond;
          await sleep(way.freeAtMs - nowMs);
          yield packet;
        }
      }
    }
    sockets.push(from);
    // An error closes both sockets, which is how their peers learn of it.
    carried.push(new Promise((ended) => pipeline(from, paced, to, ended)));
  }
  const options = { noDelay: true, allowHalfOpen: true };
  const server = net.createServer(options, (near) => {
    const far = net.connect({ ...options, port, host: "127.0.0.1" });
    carry(near, far, up);
    carry(far, near, down);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as net.AddressInfo).port,
    async [Symbol.asyncDispose](): Promise<void> {
      for (const socket of sockets) socket.destroy();
      await Promise.all([...carried, once(server.close(), "close")]);
    },
  };
}
