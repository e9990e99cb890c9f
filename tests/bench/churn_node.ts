/**
 * The node of `churn_bench.ts`. Its clients and peers run in the same process, over real sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { assign, createMachine } from "xstate";
import { type ByKey, type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { pathsMax } from "../../src/xstate/lifecycle.ts";
import { liveMb } from "../support/heap.ts";

/** Lets idle actors, sessions and connections end. */
const restMs = 150_000;

const job = createMachine({
  context: () => ({ rows: Array<number>(100).fill(0.5) }),
  initial: "open",
  states: {
    open: {
      after: { 3_600_000: "done" },
      on: { finish: "done", crash: { actions: assign(() => JSON.parse("{")) } },
    },
    done: { type: "final" },
  },
});

const timers = watchTimers(), folder = await Deno.makeTempDir();
const common = { topologies: {}, warnings: false }, cookie = "between-us";
const patiently = { timeoutMs: 60_000 };
const node = await startNode({
  ...common,
  name: "host@127.0.0.1",
  distribution: { cookie },
  durable: { store: `${folder}/jobs.db` },
});
node.host("keyed", job, { store: false, idleMs: 1_000 });
node.host("saved", job, { store: { everyMs: 100 }, idleMs: 1_000 });
node.host("durable", job);
const api = serve(node as Node<{ keyed: ByKey<typeof job> }>, {
  keyed: {
    events: ["finish"],
    authorize: () => true,
    view: ({ value }) => ({ value }),
  },
});
const server = Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen() {} },
  api,
);

// Fills the tables of crashes, finished actors and events.
for (let n = 0; n < pathsMax; n++) await spawnTwo(`early-${n}`);
const cycles = Number(Deno.args[0]), sizes: object[] = [];
for (let n = 1; n <= 10 * cycles; n++) {
  await cycle(`${n}`);
  if (n === cycles || n === 10 * cycles) sizes.push(await sizeAtRest());
}
console.log(JSON.stringify(sizes));
await node.stop();
await Deno.remove(folder, { recursive: true });
Deno.exit();

async function cycle(key: string): Promise<void> {
  for (let n = 0; n < 5; n++) await spawnTwo(`${key}-${n}`);

  await using peer = await startNode({
    ...common,
    name: `peer-${key}@127.0.0.1`,
    distribution: { cookie, connect: [node.name] },
  });
  await Promise.all(["keyed", "saved", "durable"].map(async (type) => {
    const actor = peer.actor(type, key);
    await assert.rejects(actor.ask({ type: "crash" }, patiently), /JSON/);
    await actor.ask({ type: "finish" }, patiently);
  }));

  const client = connect<typeof api>(`http://127.0.0.1:${server.addr.port}`);
  const actor = client.actor("keyed", `page-${key}`);
  const seen = Promise.withResolvers<unknown>();
  const subscription = actor.subscribe({
    next: seen.resolve,
    error: seen.reject,
  });
  await seen.promise;
  await actor.ask({ type: "finish" });
  subscription.unsubscribe();
}

async function spawnTwo(name: string): Promise<void> {
  const spawn = (type: string) =>
    node.spawn(`${type}-${name}`, job, { restart: "temporary" }).ask({ type });
  await spawn("finish");
  await assert.rejects(spawn("crash"), /JSON/);
}

/** Takes the least of several counts, since probes open sockets and set timers now and then. */
async function sizeAtRest(): Promise<object> {
  await sleep(restMs);
  const size = {
    heap: await liveMb(),
    timers: Infinity,
    descriptors: Infinity,
  };
  for (let look = 0; look < 10; look++) {
    await sleep(130);
    const { length } = [...Deno.readDirSync("/proc/self/fd")];
    size.timers = Math.min(size.timers, timers.size);
    size.descriptors = Math.min(size.descriptors, length);
  }
  return size;
}

/** The timers that wait, of all nodes and clients. */
function watchTimers(): ReadonlySet<unknown> {
  const waiting = new Set<unknown>(), { setTimeout, clearTimeout } = globalThis;
  Object.assign(globalThis, {
    setTimeout(
      fire: (...args: unknown[]) => void,
      ms: number,
      ...args: unknown[]
    ) {
      const timer = setTimeout(() => {
        waiting.delete(timer);
        fire(...args);
      }, ms);
      waiting.add(timer);
      return timer;
    },
    clearTimeout(timer: number) {
      waiting.delete(timer);
      clearTimeout(timer);
    },
  });
  return waiting;
}
