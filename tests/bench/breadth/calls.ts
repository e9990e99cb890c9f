/**
 * `ask`, `send` and groups, on one node and between two in this process. The floors are plain XState with `structuredClone`,
 * and an unencrypted JSON echo on `node:net`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect, createServer, type Socket } from "node:net";
import process from "node:process";
import { fromHandlers, type Node, startNode, waitForMembers } from "rookery";
import { createActor } from "xstate";
import { bytesOf, counter, paired, records, secret } from "./paired.ts";

const machine = counter("hosted"),
  plain = createActor(counter("plain")).start();
const handlers = fromHandlers({
  context: () => ({ n: 0 }),
  handlers: { put: ({ context }) => ++context.n },
});

/** Returns a node that is connected to another, which has the actors `far` and `farHandlers` and the group `jobs`. */
async function connected(name: string, tls: boolean): Promise<Node> {
  const start = (name: string): Promise<Node> =>
    startNode({
      name: `${name}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution: { cookie: secret, tls },
    });
  const near = await start(name), far = await start(`${name}_far`);
  await near.connect(`${name}_far@127.0.0.1`);
  far.spawn("far", machine);
  far.spawn("farHandlers", handlers);
  for (let n = 0; n < 20; n++) {
    far.spawn(`w${n}`, machine, { groups: ["jobs"] });
  }
  await waitForMembers(near.group("jobs"), 20);
  return near;
}

/** Reads and writes frames with a length of four bytes, one at a time. */
function framed(
  socket: Socket,
  onFrame: (bytes: Buffer) => void,
): (body: Uint8Array) => void {
  const parts: Buffer[] = [];
  let length = 0;
  socket.on("data", (bytes: Buffer) => {
    parts.push(bytes);
    length += bytes.length;
    if (length < parts[0]!.readUInt32BE() + 4) return;
    const all = parts.length > 1 ? Buffer.concat(parts) : bytes;
    parts.length = length = 0;
    onFrame(all.subarray(4));
  });
  return (body) => {
    const head = Buffer.alloc(4);
    head.writeUInt32BE(body.length);
    socket.write(Buffer.concat([head, body]));
  };
}

createServer({ noDelay: true }, (socket) => {
  const write = framed(socket, (bytes) =>
    plain.send({
      type: "put",
      data: bytes[0] ? JSON.parse(bytes.toString()) : bytes,
      done: (n: number) => write(Buffer.from(String(n))),
    }));
}).listen(7001, "127.0.0.1");
let answered: (answer: string) => void;
const write = framed(
  connect({ port: 7001, host: "127.0.0.1", noDelay: true }),
  (bytes) => answered(bytes.toString()),
);

const node = await connected("encrypted", true);
const unencrypted = await connected("unencrypted", false);
node.spawn("near", machine);
node.spawn("handlers", handlers);
node.host("key", machine, { store: false });

const loads: readonly (readonly [string, unknown, count: number])[] = [
  ["tiny", 1, 1_500],
  ["2 kB of JSON", records(2e3), 600],
  ["200 kB of JSON", records(2e5), 12],
  ["200 kB of bytes", bytesOf(2e5), 40],
  ["200 kB of text", "é and text ".repeat(18_000), 40],
  ["20,000 numbers", Array.from({ length: 2e4 }, Math.random), 12],
];
for (const [title, data, count] of loads) {
  const put = { type: "put", data }, tell = { type: "tell", data };
  await paired(`local, ${title}`, count, {
    XState: () =>
      new Promise((done) =>
        plain.send({ type: "put", data: structuredClone(data), done })
      ),
    ask: () => node.actor("near").ask(put),
    send: () => node.actor("near").send(tell),
    "ask of a key": () => node.actor("key", "1").ask(put),
    fromHandlers: () => node.actor("handlers").ask(put),
  });
  await paired(`remote, ${title}`, Math.ceil(count / 4), {
    "node:net": () =>
      new Promise((done) => {
        answered = done;
        write(
          data instanceof Uint8Array ? data : Buffer.from(JSON.stringify(data)),
        );
      }),
    "unencrypted ask": () => unencrypted.actor("far").ask(put),
    ask: () => node.actor("far").ask(put),
    fromHandlers: () => node.actor("farHandlers").ask(put),
    "ask of a group": () => node.group("jobs").ask(put),
    "broadcast to 20": async () => {
      await node.group("jobs").broadcast(tell);
      await node.actor("far").ask({ type: "put" });
    },
  });
}
process.exit();
