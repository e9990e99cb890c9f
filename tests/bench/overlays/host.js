/**
 * One process of `overlays_bench.ts`, with default settings. Reads commands as lines of JSON, and answers each with one.
 *
 * @module
 */
import { createRequire } from "node:module";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** `source` is the bundle of Rookery, or the address of the NATS server. */
const [kind, role, source] = process.argv.slice(2);
const symmetric_key = "32 random characters, not a word";
const fieldsOf = (value) => [{ id: 1, type: "string", value }];
const textOf = ({ fields }) => fields[0].value;

// All processes share the wall clock. Many readings find its offset to a few µs.
let originMs = -Infinity;
for (let n = 0; n < 40_000; n++) {
  originMs = Math.max(originMs, Date.now() - performance.now());
}
const nowMs = () => originMs + performance.now();

let received = { load: -1, delaysMs: [], misplaced: 0 };

async function consume(messages, read) {
  for await (const message of messages) {
    const [load, number, atMs] = read(message).slice(0, 48).split(" ", 3).map(
      Number,
    );
    if (load !== received.load) continue;
    if (number !== received.delaysMs.length) received.misplaced++;
    received.delaysMs.push(nowMs() - atMs);
  }
}

const starts = {
  async nats() {
    const { connect } = createRequire(import.meta.url)(
      "@nats-io/transport-node",
    );
    const nats = await connect({ servers: source, waitOnFirstConnect: true });
    if (role === "subscriber") {
      consume(nats.subscribe("t"), (message) => message.string());
    }
    return {
      send: (text) => nats.publish("t", text),
      stop: () => nats.close(),
    };
  },
  async node() {
    const { startNode } = await import(source);
    const o = { port: 6666, symmetric_key, multicast: { ip: "239.255.1.1" } };
    const node = await startNode({ topologies: {}, overlays: { o } });
    if (role === "subscriber") {
      consume(node.overlays.subscribe("o", ["t"]), textOf);
    }
    return {
      send: (text) => node.overlays.publish("o", "t", fieldsOf(text)),
      stop: () => node.stop(),
    };
  },
  async client() {
    const { connectOverlay } = await import(source);
    const client = await connectOverlay({
      port: 6667,
      member_name: role,
      secret: role,
      symmetric_key,
    });
    if (role === "subscriber") consume(client.subscribe(["t"]), textOf);
    return {
      send: (text) => client.publish("t", fieldsOf(text)),
      stop: () => client.close(),
    };
  },
};
const bus = await starts[kind]();

const commands = {
  expect: (load) => void (received = { load, delaysMs: [], misplaced: 0 }),
  /** Publishes `count` messages: `together` in one turn, at `rate` a second. */
  async send({ load, count, size, rate, together }) {
    const beganAtMs = nowMs();
    for (let n = 0; n < count; n++) {
      if (n > 0 && n % together === 0) {
        await sleep(Math.max(1, beganAtMs + n * 1_000 / rate - nowMs()));
      }
      bus.send(`${load} ${n} ${nowMs().toFixed(3)} `.padEnd(size, "x"));
    }
  },
  count: () => received.delaysMs.length,
  result: () => received,
  stop: () => bus.stop(),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, argument] = JSON.parse(line);
  console.log(JSON.stringify([await commands[name](argument)]));
  if (name === "stop") process.exit();
}
