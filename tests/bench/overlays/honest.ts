/**
 * The floor of `overlays_bench.ts`: the least that a bus with an overlay's guarantees must do on its data path. That is
 * AES-GCM for each packet of at most 1,280 bytes, topics, delivery once and in order for each publisher, acknowledgements
 * within 20 ms, retransmission, and a window.
 *
 * It lacks membership, failure detection, limits of memory, streams for each recipient, a window that adapts, and clients.
 * As in an overlay, each process joins the group, and so hears its own packets.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";

const GROUP = "239.255.1.1", PORT = 6666, KEY = Buffer.alloc(32, 7);

/** The kinds of packet. A `REQUEST` is data that asks for an acknowledgement. */
const DATA = 0, REQUEST = 1, ACK = 2, HELLO = 3, BYE = 4;

/** The nonce begins with the sender's session. A head has the kind, a sequence number and a stamp. */
const NONCE = 12, TAG = 16, HEAD = 9, BODY_MAX = 1_232 - NONCE - TAG - HEAD;

const WINDOW = 64, REQUEST_EVERY = 16, ACK_MS = 20;

type Topics = ReadonlyMap<string, (payload: Buffer) => void>;

interface Packet {
  readonly kind: number;
  /** In an acknowledgement, the first segment that is missing. */
  readonly sequence: number;
  /** Counts the publisher's packets. An acknowledgement repeats that of its request. */
  readonly stamp: number;
  readonly body?: Buffer;
}

type Send = (packet: Packet, to: string) => void;

/** Subscribers must join before the first event. */
export async function honest(topics: Topics) {
  const nonce = randomBytes(NONCE), session = nonce.readUInt32BE();
  const socket = createSocket({
    type: "udp4",
    lookup: (address, _, found) => found(null, address, 4),
    // Deno allocates twice this size for each datagram.
    ..."Deno" in globalThis && { recvBufferSize: 1_024 },
  });
  await new Promise<void>((done) => socket.bind(PORT, "0.0.0.0", done));
  socket.addMembership(GROUP);

  // Datagrams that are sent together may leave in any order, so only one is in flight.
  const outgoing: [bytes: Buffer, to: string][] = [];
  let onDrained = () => {};
  function sendNext(): void {
    const [bytes, to] = outgoing[0]!;
    socket.send(bytes, PORT, to, sent);
  }
  function sent(error: Error | null): void {
    if (error) throw error;
    outgoing.shift();
    if (outgoing.length > 0) sendNext();
    else onDrained();
  }
  let sealed = 0;
  const send: Send = (packet, to) => {
    nonce.writeUInt32BE(sealed++, NONCE - 4);
    if (outgoing.push([seal(packet, nonce), to]) === 1) sendNext();
  };
  const announce = (kind: number) =>
    send({ kind, sequence: 0, stamp: 0 }, GROUP);

  const own = publisher(session, send), receive = subscriber(topics, send);
  // The publisher may start later.
  const greeting = topics.size > 0
    ? setInterval(() => announce(HELLO), 200)
    : undefined;
  let hasMet = false;
  socket.on("message", (bytes, { address }) => {
    const from = bytes.readUInt32BE();
    if (from === session) return;
    const packet = open(bytes);
    if (packet.kind === ACK) own.acknowledged(from, packet);
    else if (packet.kind === HELLO) own.join(from);
    else if (packet.kind === BYE) own.leave(from);
    else if (topics.size > 0) {
      if (!hasMet) clearInterval(greeting);
      hasMet = true;
      receive(from, address, packet);
    }
  });
  return {
    publish: own.publish,
    subscribers: own.subscribers,
    stop: () =>
      new Promise<void>((done) => {
        onDrained = done;
        announce(BYE);
      }),
  };
}

function publisher(session: number, send: Send) {
  /** For each subscriber, the first segment that it lacks. */
  const missing = new Map<number, number>();
  /** The segments from `first` to `end`. Those before `next` have left. */
  const kept = new Map<number, { body: Buffer; stamp: number }>();
  let first = 0, next = 0, end = 0, stamps = 0;
  let turn: Buffer[] = [];
  let unrequested = 0, requestedAtMs = -Infinity, timer: unknown;

  function transmit(sequence: number, wantsAck: boolean): void {
    const segment = sequence < next ? kept.get(sequence) : undefined;
    const nowMs = performance.now(), stamp = ++stamps;
    wantsAck ||= ++unrequested >= REQUEST_EVERY ||
      nowMs - requestedAtMs >= ACK_MS - 1;
    if (wantsAck) {
      unrequested = 0;
      requestedAtMs = nowMs;
    }
    if (segment) segment.stamp = stamp;
    const kind = wantsAck ? REQUEST : DATA;
    send({ kind, sequence, stamp, body: segment?.body }, GROUP);
    timer ??= setTimeout(probe, ACK_MS + 1);
  }

  function probe(): void {
    timer = undefined;
    if (first === next) return;
    const leftMs = requestedAtMs + ACK_MS + 1 - performance.now();
    if (leftMs > 0) timer = setTimeout(probe, Math.ceil(leftMs));
    else transmit(next, true);
  }

  function advance(): void {
    while (next < end && next < first + WINDOW) transmit(next++, false);
  }

  function endTurn(): void {
    const bytes = Buffer.concat(turn);
    turn = [];
    for (let at = 0; at < bytes.length; at += BODY_MAX) {
      kept.set(end++, { body: bytes.subarray(at, at + BODY_MAX), stamp: 0 });
    }
    advance();
  }

  function release(): void {
    const lowest = Math.min(next, ...missing.values());
    while (first < lowest) kept.delete(first++);
    advance();
  }

  return {
    subscribers: () => missing.size,
    join(from: number): void {
      if (!missing.has(from)) missing.set(from, first);
    },
    leave(from: number): void {
      missing.delete(from);
      release();
    },
    /** The body names the publisher, and has a bit for each segment of the window that has arrived. */
    acknowledged(from: number, ack: Required<Packet>): void {
      const { sequence, stamp, body } = ack;
      const isCurrent = sequence >= (missing.get(from) ?? Infinity);
      if (body.readUInt32BE() !== session || !isCurrent) return;
      missing.set(from, sequence);
      for (let at = 0; sequence + at < next; at++) {
        const hasArrived = body[4 + (at >> 3)]! >> (at & 7) & 1;
        if (hasArrived || kept.get(sequence + at)!.stamp > stamp) continue;
        transmit(sequence + at, true);
      }
      release();
    },
    /** An event has its length, that of its topic, the topic and the payload. */
    publish(topic: string, payload: string): void {
      const length = 1 + topic.length + Buffer.byteLength(payload);
      const bytes = Buffer.allocUnsafe(4 + length);
      bytes.writeUInt32BE(length);
      bytes[4] = bytes.write(topic, 5, "latin1");
      bytes.write(payload, 5 + topic.length);
      if (turn.push(bytes) === 1) queueMicrotask(endTurn);
    },
  };
}

/** What a subscriber has from one publisher. */
class Inbox {
  /** The first segment that is missing, and the one after the latest. */
  next = 0;
  end = 0;
  readonly early = new Map<number, Buffer>();
  /** Of the next event, which needs `neededBytes`. */
  parts: Buffer[] = [];
  bytes = 0;
  neededBytes = 4;
}

/** Returns the function that takes a packet with data. */
function subscriber(topics: Topics, send: Send) {
  const inboxes = new Map<number, Inbox>();

  function take(inbox: Inbox, body: Buffer): void {
    inbox.next++;
    inbox.parts.push(body);
    inbox.bytes += body.length;
    if (inbox.bytes < inbox.neededBytes) return;
    const all = inbox.parts.length > 1 ? Buffer.concat(inbox.parts) : body;
    const bytesAt = (at: number) =>
      all.length - at < 4 ? 4 : 4 + all.readUInt32BE(at);
    let at = 0;
    while (all.length - at >= (inbox.neededBytes = bytesAt(at))) {
      const payloadAt = at + 5 + all[at + 4]!;
      const listener = topics.get(all.toString("latin1", at + 5, payloadAt));
      at += inbox.neededBytes;
      listener?.(all.subarray(payloadAt, at));
    }
    inbox.parts = at < all.length ? [all.subarray(at)] : [];
    inbox.bytes = all.length - at;
  }

  return (from: number, address: string, packet: Required<Packet>): void => {
    const { kind, sequence, stamp, body } = packet;
    if (!inboxes.has(from)) inboxes.set(from, new Inbox());
    const inbox = inboxes.get(from)!, { early } = inbox;
    const wantsAck = kind === REQUEST || sequence > inbox.end;
    const ahead = sequence - inbox.next;
    if (body.length > 0 && ahead >= 0 && ahead < WINDOW) {
      inbox.end = Math.max(inbox.end, sequence + 1);
      if (ahead > 0) early.set(sequence, body);
      else take(inbox, body);
      for (let held; (held = early.get(inbox.next));) {
        early.delete(inbox.next);
        take(inbox, held);
      }
    }
    if (!wantsAck) return;
    const answer = Buffer.allocUnsafe(4 + WINDOW / 8).fill(0);
    answer.writeUInt32BE(from);
    for (const held of early.keys()) {
      const at = held - inbox.next;
      answer[4 + (at >> 3)]! |= 1 << (at & 7);
    }
    send({ kind: ACK, sequence: inbox.next, stamp, body: answer }, address);
  };
}

function seal({ kind, sequence, stamp, body }: Packet, nonce: Buffer): Buffer {
  const plain = Buffer.allocUnsafe(HEAD + (body?.length ?? 0));
  plain[0] = kind;
  plain.writeUInt32BE(sequence, 1);
  plain.writeUInt32BE(stamp, 5);
  body?.copy(plain, HEAD);
  const cipher = createCipheriv("aes-256-gcm", KEY, nonce);
  const text = cipher.update(plain);
  cipher.final();
  return Buffer.concat([nonce, text, cipher.getAuthTag()]);
}

/** Throws if the packet isn't authentic. */
function open(bytes: Buffer): Required<Packet> {
  const cipher = createDecipheriv("aes-256-gcm", KEY, bytes.subarray(0, NONCE));
  cipher.setAuthTag(bytes.subarray(-TAG));
  const plain = cipher.update(bytes.subarray(NONCE, -TAG));
  cipher.final();
  return {
    kind: plain[0]!,
    sequence: plain.readUInt32BE(1),
    stamp: plain.readUInt32BE(5),
    body: plain.subarray(HEAD),
  };
}
