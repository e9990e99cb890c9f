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
import { honest } from "./honest.ts";
import { samplesOf } from "./samples.js";

/** `source` is the bundle of Rookery, or the address of the broker. */
const [kind, role, source, address] = process.argv.slice(2);
const require = createRequire(import.meta.url);
const ca = readFileSync("cert.pem", "utf8");
const symmetric_key = "32 random characters, not a word";

// All processes share the wall clock. Many readings find its offset to a few µs.
let originMs = -Infinity;
for (let n = 0; n < 40_000; n++) {
  originMs = Math.max(originMs, Date.now() - performance.now());
}
const nowMs = () => originMs + performance.now();

let received = { load: -1, delaysMs: [], misplaced: 0 };

function receive({ load, number, atMs }) {
  if (load !== received.load) return;
  if (number !== received.delaysMs.length) received.misplaced++;
  received.delaysMs.push(nowMs() - atMs);
}

async function consume(messages) {
  for await (const message of messages) receive(message.json());
}

/** Returns the function that publishes. */
function join(town) {
  if (role === "subscriber") town.on("t", receive);
  return town.publish;
}

const starts = {
  async floor() {
    const take = (bytes) => receive(JSON.parse(bytes.toString()));
    const bus = await honest(
      new Map(role === "subscriber" ? [["t", take]] : []),
    );
    return { ...bus, send: (event) => bus.publish("t", JSON.stringify(event)) };
  },
  async nats(tls) {
    const { connect } = require("@nats-io/transport-node");
    const nats = await connect({
      servers: source,
      waitOnFirstConnect: true,
      tls,
    });
    if (role === "subscriber") {
      consume(nats.subscribe("t"));
      await nats.flush();
    }
    return {
      send: (event) => nats.publish("t", JSON.stringify(event)),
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
    client.on("message", (_, bytes) => receive(JSON.parse(bytes)));
    if (role === "subscriber") await client.subscribeAsync("t", { qos: 1 });
    return {
      send: (event) => client.publish("t", JSON.stringify(event), { qos: 1 }),
      stop: () => client.endAsync(true),
    };
  },
  async group() {
    const { startNode, fromTransition } = await import(source);
    const distribution = { cookie: symmetric_key };
    const node = await startNode({ name: `n@${address}`, distribution });
    const logic = fromTransition((state, event) => {
      receive(event);
      return state;
    }, 0);
    if (role === "subscriber") node.spawn("t", logic, { groups: ["t"] });
    const group = node.group("t");
    return {
      send: (event) => group.broadcast(event),
      stop: () => node.stop(),
      subscribers: () => group.members.length,
    };
  },
  async node() {
    const { defineOverlay, startNode } = await import(source);
    const node = await startNode({ overlays: { town: { symmetric_key } } });
    return {
      send: join(defineOverlay("town").via(node)),
      stop: () => node.stop(),
      subscribers: () => node.overlays.subscriptions("town").length,
    };
  },
  async client() {
    const { connectOverlay, defineOverlay } = await import(source);
    const client = await connectOverlay({ overlay: "town", symmetric_key });
    return {
      send: join(defineOverlay("town").via(client)),
      stop: () => client.close(),
    };
  },
};
const bus = await starts[kind]();

const commands = {
  async awaitSubscribers(count) {
    while (bus.subscribers?.() < count) await sleep(100);
  },
  prepare: (size) => void samplesOf(size),
  expect: (load) => void (received = { load, delaysMs: [], misplaced: 0 }),
  /** Publishes `count` messages: `together` in one turn, at `rate` a second. */
  async send({ load, count, size, rate, together }) {
    const samples = samplesOf(size), beganAtMs = nowMs();
    for (let n = 0; n < count; n++) {
      if (n > 0 && n % together === 0) {
        await sleep(Math.max(1, beganAtMs + n * 1_000 / rate - nowMs()));
      }
      const sample = samples[n % samples.length];
      bus.send({ type: "t", load, number: n, atMs: nowMs(), ...sample });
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
