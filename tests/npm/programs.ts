/**
 * Programs that use the installed package on Node and Bun.
 *
 * @module
 */

/** Prints what a second replica has followed, and then read. Takes the store as its argument. */
export const logsProgram = `
import { startNode } from "rookery";
import { append, logOf } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";

const followed = Promise.withResolvers();
async function* tokens() {
  yield "🐦";
  // The follower gets an entry while the pipe is open.
  await followed.promise;
  yield* ["o", "k"];
}
const start = () => startNode({ topologies: {}, durable: { store: process.argv[2], lease_ms: 60_000 } });
const node = await start(), other = await start();
node.host("chat", createMachine({
  entry: append("messages", () => new Map([["at", new Date(0)]])),
  invoke: { src: fromPromise(({ self }) => logOf(self, "answer").pipe(tokens())) },
}));
const chat = other.actor("chat", "1"), options = { timeoutMs: 60_000 };
await node.actor("chat", "1").create(undefined, options);
let answer = "";
for await (const { n, value } of chat.log("answer").follow({ signal: AbortSignal.timeout(60_000) })) {
  followed.resolve();
  answer += value;
  if (n === 3) break;
}
const [{ value }] = await chat.log("messages").read(options);
console.log(answer, value.get("at").getTime());
await Promise.all([node.stop(), other.stop()]);`;

/** A machine whose callback, reply, steps and log show its version. */
export function hotMachine(version: string): string {
  return `
import { reply } from "rookery";
import { append, fromSteps } from "rookery/durable";
import { assign, fromCallback, setup } from "xstate";

export const machine = setup({
  actors: {
    listen: fromCallback(() => {
      console.log("start ${version}");
      return () => console.log("stop ${version}");
    }),
    work: fromSteps(({ step }) => step("only", () => "${version}")),
  },
}).createMachine({
  context: { n: 0 },
  invoke: { src: "listen" },
  initial: "idle",
  states: {
    idle: { on: { add: { target: "working", actions: [assign({ n: ({ context }) => context.n + 1 }), reply(({ context }) => context.n)] } } },
    working: { invoke: { src: "work", onDone: { target: "idle", actions: append("versions", ({ event }) => event.output) } } },
  },
});`;
}

/** Hosts `./machine.js` in a store in memory, so that only a node that is kept can count on. */
export const hotProgram = `
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { machine } from "./machine.js";

const node = await (globalThis.node ??= startNode({ topologies: {}, durable: { store: new MemoryStore(), lease_ms: 60_000 } }));
node.host("hot", machine, { replace: true });
import.meta.hot?.accept();

const actor = node.actor("hot", "1"), options = { timeoutMs: 60_000 };
const n = await actor.ask({ type: "add" }, options);
await actor.waitFor(({ value }) => value === "idle", options);
const entries = await actor.log("versions").read(options);
console.log("count", n, entries.map(({ value }) => value).join());`;

/** Runs `./main.js` on the server side of Vite, as frameworks do. */
export const viteProgram = `
import { createServer, createServerModuleRunner } from "vite";

const server = await createServer({ server: { middlewareMode: true, ws: false } });
await createServerModuleRunner(server.environments.ssr).import("/main.js");`;

/** Fails in each way in each kind of actor. Prints the cases whose line, actor or event the log lacks, and then `checked`. */
export const placesProgram = `function bug() { JSON.parse("{"); }
import { startNode } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine, emit, fromPromise } from "xstate";

const late = async () => { await null; bug(); };
const work = (src) => [{ target: "busy" }, { invoke: { id: "print", src } }];
const faults = {
  action: [{ actions: bug }], late: [{ actions: late }], guard: [{ guard: bug }], listener: [{ actions: emit({ type: "print" }) }],
  work: work(fromPromise(late)), step: work(fromSteps(({ step }) => step("one", late))),
};
for (const options of [null, { store: false }, { store: { everyMs: 100 } }, {}]) {
  for (const [name, [print, busy = {}]] of Object.entries(faults)) {
    const sim = simulation({ seed: 1 }), lines = [], world = { ...sim.host("10.0.0.1"), warn: (line) => lines.push(line) };
    const node = await sim.settle(startNode({ topologies: {}, durable: { store: new MemoryStore() } }, world));
    const machine = createMachine({ initial: "idle", states: { idle: { on: { print } }, busy } });
    if (options) node.host("desk", machine, options);
    const desk = options ? node.actor("desk", "1") : node.spawn("desk", machine);
    if (name === "listener") desk.on("print", bug);
    await sim.advanceAsync(2_000);
    desk.send({ type: "print" });
    await sim.advanceAsync(2_000);
    const log = lines.join("|");
    if (!/places.mjs:1:[^|]*print"/.test(log) || !/desk/.test(log) || /node_modules/.test(log)) console.log(options, name, lines);
    await sim.settle(node.stop());
  }
}
console.log("checked");`;

/** Fails unless its crash, which is thrown within the runtime, is reported at its own first line. */
export const mappedProgram = `function load() { readFileSync("missing.json"); }
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createMachine } from "xstate";

const { prepareStackTrace } = Error, formatted = [];
Error.prepareStackTrace = (_, frames) => String(formatted.push(String(frames[0])));
const { startNode } = await import("rookery");
const { simulation } = await import("rookery/sim");
Error.prepareStackTrace = prepareStackTrace;
assert.deepEqual(formatted.filter((frame) => frame.includes("node_modules/rookery")), []);

const sim = simulation({ seed: 1 }), lines = [];
const node = await sim.settle(startNode({ topologies: {} }, { ...sim.host("10.0.0.1"), warn: (line) => lines.push(line) }));
node.spawn("loader", createMachine({ on: { load: { actions: load } } })).send({ type: "load" });
await sim.advanceAsync(2_000);
assert.match(lines.join("\\n"), /crashed.*\\s+at .*src.mapped.mjs:1:/);
await sim.settle(node.stop());`;
