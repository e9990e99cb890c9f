/**
 * `ask`, `send` and groups, on one node and between two in this process. The floors are plain XState with `structuredClone`,
 * and an unencrypted JSON echo on `node:net`. With the argument `refusals`, it times the `busy` of an overloaded actor
 * instead, beside plain XState whose caller throws an error.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { connect, createServer, type Socket } from "node:net";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fromHandlers, type Node, startNode, waitForMembers } from "rookery";
import { createActor } from "xstate";
import {
  bytesOf,
  counter,
  paired,
  records,
  secret,
  type Side,
} from "./paired.ts";

const machine = counter("hosted"),
  plain = createActor(counter("plain")).start();
const handlers = fromHandlers({
  context: () => ({ n: 0 }),
  handlers: { put: ({ context }) => ++context.n },
});
const slow = fromHandlers({ context: {}, work: { put: () => sleep(50) } });

/** Returns a node that is connected to another, which has the actors `far`, `farHandlers` and `farSlow`, and the group `jobs`. */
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
  far.spawn("farSlow", slow);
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

await (Deno.args[0] === "refusals" ? refusals() : calls());
process.exit();

function askPlain(data: unknown): Promise<unknown> {
  return new Promise((done) =>
    plain.send({ type: "put", data: structuredClone(data), done })
  );
}

function askOverSocket(data: unknown): Promise<unknown> {
  return new Promise((done) => {
    answered = done;
    write(
      data instanceof Uint8Array ? data : Buffer.from(JSON.stringify(data)),
    );
  });
}

async function calls(): Promise<void> {
  for (const [title, data, count] of loads) {
    const put = { type: "put", data }, tell = { type: "tell", data };
    await paired(`local, ${title}`, count, {
      XState: () => askPlain(data),
      ask: () => node.actor("near").ask(put),
      send: () => node.actor("near").send(tell),
      "ask of a key": () => node.actor("key", "1").ask(put),
      fromHandlers: () => node.actor("handlers").ask(put),
    });
    await paired(`remote, ${title}`, Math.ceil(count / 4), {
      "node:net": () => askOverSocket(data),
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
}

/** A caller learns of a refusal only after a pause, so many ask at once. */
async function refusals(): Promise<void> {
  const together = 500;
  const ask = (name: string) =>
    node.actor(name).ask({ type: "put", data: 1 }, { timeoutMs: 2_000 })
      .then(() => "answered", (error) => {
        if (["busy", "timeout"].includes(error.code)) return error.code;
        throw error;
      });
  const wave =
    (outcome: string, ask: () => Promise<string>): Side => async () => {
      const all = await Promise.all(Array.from({ length: together }, ask));
      const { length } = all.filter((each) => each === outcome);
      assert(length > 0.9 * together, `Only ${length} asks were ${outcome}`);
    };
  node.spawn("slow", slow);
  // Five times their capacity keeps the actors overloaded while other sides have their turn.
  let dueAtMs = performance.now();
  setInterval(() => {
    for (; dueAtMs < performance.now(); dueAtMs += 10) {
      ["slow", "farSlow"].forEach(ask);
    }
  }, 10);
  await sleep(5_000);
  await paired(`${together} asks at once`, 4, {
    XState: wave(
      "busy",
      () =>
        askPlain(1).then(() => Promise.reject(new Error("busy")))
          .catch(({ message }) => message),
    ),
    "answered locally": wave("answered", () => ask("handlers")),
    "refused locally": wave("busy", () => ask("slow")),
    "answered remotely": wave("answered", () => ask("farHandlers")),
    "refused remotely": wave("busy", () => ask("farSlow")),
  });
}
