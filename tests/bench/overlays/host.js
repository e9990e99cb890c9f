/**
 * One process of `overlays_bench.ts`, with default settings. Reads commands as lines of JSON, and answers each with one.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** `source` is the bundle of Rookery, or the address of the broker. */
const [kind, role, source, address] = process.argv.slice(2);
const require = createRequire(import.meta.url);
const ca = readFileSync("cert.pem", "utf8");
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

function receive(text) {
  const [load, number, atMs] = text.slice(0, 48).split(" ", 3).map(Number);
  if (load !== received.load) return;
  if (number !== received.delaysMs.length) received.misplaced++;
  received.delaysMs.push(nowMs() - atMs);
}

async function consume(messages, read) {
  for await (const message of messages) receive(read(message));
}

const starts = {
  async nats(tls) {
    const { connect } = require("@nats-io/transport-node");
    const nats = await connect({
      servers: source,
      waitOnFirstConnect: true,
      tls,
    });
    if (role === "subscriber") {
      consume(nats.subscribe("t"), (message) => message.string());
      await nats.flush();
    }
    return {
      send: (text) => nats.publish("t", text),
      stop: () => nats.close(),
    };
  },
  natsTls: () => starts.nats({ ca }),
  async mqtt() {
    const client = require("mqtt").connect(`mqtts://${source}`, { ca });
    // The client tries again if the broker hasn't started yet.
    client.on("error", (error) => console.error(error.message));
    await new Promise((resolve) => client.once("connect", resolve));
    client.stream.setNoDelay(true).setMaxListeners(0);
    client.on("message", (_, bytes) => receive(bytes.toString()));
    if (role === "subscriber") await client.subscribeAsync("t", { qos: 1 });
    return {
      send: (text) => client.publish("t", text, { qos: 1 }),
      stop: () => client.endAsync(true),
    };
  },
  async group() {
    const { startNode, fromTransition } = await import(source);
    const distribution = { cookie: symmetric_key };
    const node = await startNode({ name: `n@${address}`, distribution });
    const logic = fromTransition((state, { text }) => {
      if (text) receive(text);
      return state;
    }, 0);
    if (role === "subscriber") node.spawn("t", logic, { groups: ["t"] });
    const group = node.group("t");
    return {
      send: (text) => group.broadcast({ type: "t", text }),
      stop: () => node.stop(),
      subscribers: () => group.members.length,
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
      subscribers: () => node.overlays.subscriptions("o").length,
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
  async awaitSubscribers(count) {
    while (bus.subscribers?.() < count) await sleep(100);
  },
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
