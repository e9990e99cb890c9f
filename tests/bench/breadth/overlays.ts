/**
 * One publisher and one subscriber in this process. The floor multicasts packets of 1,232 bytes on `node:dgram`, each
 * encrypted with AES-GCM. It has no members, topics or retransmissions.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createSecretKey } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { connectOverlay, defineOverlay, startNode } from "rookery";
import { bytesOf, paired, records, secret, type Side } from "./paired.ts";

const group = "239.255.1.1", port = 7005, payloadBytes = 1_204;

/** Packets on their way. More would overflow the kernel's buffer. */
const windowPackets = 64;

async function open(port: number): Promise<Socket> {
  const socket = createSocket({
    type: "udp4",
    lookup: (address, _, found) => found(null, address, 4),
    // Deno allocates twice so many bytes for each read, and leaves the kernel's buffer alone.
    recvBufferSize: 1_024,
  });
  await new Promise<void>((done) => socket.bind(port, "0.0.0.0", done));
  return socket;
}

/** Returns the function that sends a message. The last byte of the nonce marks a message's last packet. */
async function bare(
  onMessage: (bytes: Buffer) => void,
): Promise<(bytes: Uint8Array) => void> {
  const key = createSecretKey(Buffer.alloc(32, 7)), nonce = Buffer.alloc(12);
  const from = await open(0), to = await open(port);
  const queue: Uint8Array[] = [], parts: Buffer[] = [];
  let sent = 0, received = 0, isSending = false;
  function next(): void {
    isSending = queue.length > 0 && sent - received < windowPackets;
    if (!isSending) return;
    nonce.writeUInt32BE(++sent);
    nonce[11] = Number(queue.length === 1);
    const cipher = createCipheriv("aes-256-gcm", key, nonce);
    const text = cipher.update(queue.shift()!);
    cipher.final();
    from.send(
      Buffer.concat([nonce, text, cipher.getAuthTag()]),
      port,
      group,
      next,
    );
  }
  to.addMembership(group);
  to.on("message", (bytes) => {
    const cipher = createDecipheriv("aes-256-gcm", key, bytes.subarray(0, 12));
    cipher.setAuthTag(bytes.subarray(-16));
    parts.push(cipher.update(bytes.subarray(12, -16)));
    cipher.final();
    received++;
    if (bytes[11]) onMessage(Buffer.concat(parts.splice(0)));
    if (!isSending) next();
  });
  return (bytes) => {
    for (let at = 0; at < bytes.length; at += payloadBytes) {
      queue.push(bytes.subarray(at, at + payloadBytes));
    }
    if (!isSending) next();
  };
}

const settings = {
  topologies: {},
  overlays: { town: { symmetric_key: secret } },
};
const publisher = await startNode(settings),
  subscriber = await startNode(settings);
const client = await connectOverlay({ overlay: "town", symmetric_key: secret });
const town = defineOverlay("town");
let arrived = (): void => {};
town.via(subscriber).on("json", () => arrived());
void (async () => {
  for await (const _ of subscriber.overlays.subscribe("town", ["bytes"])) {
    arrived();
  }
})();
const send = await bare((bytes) => {
  if (!bytes[0]) return arrived();
  for (const line of bytes.toString().split("\n")) {
    JSON.parse(line);
    arrived();
  }
});
// The members meet, and learn of the subscriptions.
await setTimeout(2_500);

function delivered(publish: () => unknown, events: number = 1): Side {
  return () =>
    new Promise<void>((done) => {
      let left = events;
      arrived = () => void (--left === 0 && done());
      publish();
    });
}

const loads = [
  ["tiny", 1, 200],
  ["2 kB of JSON", records(2e3), 100],
  ["200 kB of JSON", records(2e5), 4],
] as const;
for (const [title, data, count] of loads) {
  const event = { type: "json", data };
  await paired(`overlay, ${title}`, count, {
    "encrypted UDP": delivered(() => send(Buffer.from(JSON.stringify(event)))),
    node: delivered(() => town.via(publisher).publish(event)),
    "through the bridge": delivered(() => town.via(client).publish(event)),
  });
}
const burst = records(5e5).map((data) => ({ type: "json", ...data }));
const bursting = (member: Parameters<typeof town.via>[0]): Side =>
  delivered(() => {
    const bus = town.via(member);
    for (const event of burst) bus.publish(event);
  }, burst.length);
await paired("overlay, a burst of 5,000", 2, {
  "encrypted UDP": delivered(() => {
    send(Buffer.from(burst.map((event) => JSON.stringify(event)).join("\n")));
  }, burst.length),
  node: bursting(publisher),
  "through the bridge": bursting(client),
});
for (const [length, count] of [[2e3, 100], [2e5, 4]] as const) {
  const value = bytesOf(length);
  await paired(`overlay, ${length / 1e3} kB of bytes`, count, {
    "encrypted UDP": delivered(() => send(value)),
    node: delivered(() =>
      publisher.overlays.publish("town", "bytes", [{
        id: 1,
        type: "binary",
        value,
      }])
    ),
  });
}
process.exit();
