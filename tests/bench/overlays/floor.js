/**
 * The least that an encrypted bus on `node:dgram` must do: cut the messages of a turn into packets, encrypt each with
 * AES-GCM, and multicast it. It has no members, topics or retransmissions. Subscribers confirm some packets, only so that
 * the kernel's buffers don't overflow.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  randomBytes,
} from "node:crypto";
import { createSocket } from "node:dgram";

const group = "239.255.1.1", port = 6666;
const nonceBytes = 12, tagBytes = 16;

/** Fits into 1,280 bytes with IPv6, as the packets of overlays do. */
const bodyBytesMax = 1_232 - nonceBytes - tagBytes;

/** Packets that may be unconfirmed. */
const windowPackets = 64;

/** A subscriber confirms this count when it leaves. */
const goodbye = 2 ** 32 - 1;

const key = createSecretKey(Buffer.alloc(32, 7)),
  nonce = randomBytes(nonceBytes);
let sealed = 0;

export async function floorPublisher() {
  const socket = await bind(), confirmed = new Map(), turn = [], packets = [];
  let sent = 0, limit = windowPackets, isSending = false;

  function sendNext() {
    isSending = packets.length > 0 && sent < limit;
    if (!isSending) return;
    sent++;
    socket.send(seal(packets.shift()), port, group, sendNext);
  }

  function endTurn() {
    const bytes = Buffer.concat(turn.splice(0));
    for (let at = 0; at < bytes.length; at += bodyBytesMax) {
      packets.push(bytes.subarray(at, at + bodyBytesMax));
    }
    if (!isSending) sendNext();
  }

  socket.on("message", (bytes, { address }) => {
    const count = open(bytes).readUInt32BE();
    if (count === goodbye) confirmed.delete(address);
    else confirmed.set(address, count);
    limit = Math.min(...confirmed.values()) + windowPackets;
    if (!isSending) sendNext();
  });
  return {
    send(event) {
      const bytes = Buffer.from(JSON.stringify(event));
      if (turn.length === 0) queueMicrotask(endTurn);
      turn.push(u32(bytes.length), bytes);
    },
    stop() {},
    subscribers: () => confirmed.size,
  };
}

export async function floorSubscriber(publisher, receive) {
  const socket = await bind(), read = reader(receive);
  const confirm = (count, done) =>
    socket.send(seal(u32(count)), port, publisher, done);
  // The publisher may start later.
  const greeting = setInterval(() => confirm(0), 200);
  let count = 0;
  socket.addMembership(group);
  socket.once("message", () => clearInterval(greeting));
  socket.on("message", (bytes) => {
    read(open(bytes));
    if (++count % (windowPackets / 2) === 0) confirm(count);
  });
  return { stop: () => new Promise((done) => confirm(goodbye, done)) };
}

/** Returns a function that takes the next bytes of messages, each of which follows its length. */
function reader(receive) {
  let parts = [], missing = 4;
  return (part) => {
    parts.push(part);
    missing -= part.length;
    if (missing > 0) return;
    const bytes = parts.length > 1 ? Buffer.concat(parts) : part;
    const endOf = (at) =>
      at + 4 + (at + 4 <= bytes.length ? bytes.readUInt32BE(at) : 0);
    let at = 0;
    for (; endOf(at) <= bytes.length; at = endOf(at)) {
      receive(JSON.parse(bytes.toString("utf8", at + 4, endOf(at))));
    }
    parts = at < bytes.length ? [bytes.subarray(at)] : [];
    missing = endOf(at) - bytes.length;
  };
}

async function bind() {
  const socket = createSocket({
    type: "udp4",
    lookup: (address, _, found) => found(null, address, 4),
    // Deno allocates twice this size for each datagram.
    recvBufferSize: 1_024,
  });
  await new Promise((done) => socket.bind(port, "0.0.0.0", done));
  return socket;
}

function seal(plain) {
  nonce.writeUInt32BE(sealed++, nonceBytes - 4);
  const cipher = createCipheriv("aes-256-gcm", key, nonce),
    text = cipher.update(plain);
  cipher.final();
  return Buffer.concat([nonce, text, cipher.getAuthTag()]);
}

function open(bytes) {
  const cipher = createDecipheriv(
    "aes-256-gcm",
    key,
    bytes.subarray(0, nonceBytes),
  );
  cipher.setAuthTag(bytes.subarray(-tagBytes));
  const plain = cipher.update(bytes.subarray(nonceBytes, -tagBytes));
  cipher.final();
  return plain;
}

function u32(value) {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
