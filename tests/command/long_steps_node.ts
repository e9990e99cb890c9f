/**
 * A lone program with a long step, a long job, and a step during which the test pauses it. It prints its problems and its
 * busiest actors, and stops in the middle of that measurement.
 *
 * @module
 */
import { setTimeout as pause } from "node:timers/promises";
import process from "node:process";
import { createMachine, fromPromise } from "xstate";
import { problemsOf, startNode } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";

const token = "r".repeat(32),
  patiently = { timeoutMs: 60_000 },
  go = { type: "go" };
const block = () =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_200);

const node = await startNode({
  topologies: {},
  durable: { store: new MemoryStore() },
  http: {
    port: Number(process.argv[2]),
    read_token: token,
    local_token: false,
  },
});
const solver = node.spawn(
  "solver",
  createMachine({ on: { go: { actions: block } } }),
);
const src = fromPromise(() => Promise.resolve(block()));
node.host(
  "video",
  createMachine({
    invoke: { id: "convert", src },
    on: { go: { actions() {} } },
  }),
);
const actions = () => process.kill(process.pid, "SIGSTOP");
node.host("cart", createMachine({ on: { go: { actions } } }), { store: false });

async function poll(): Promise<object> {
  const request = new Request("http://127.0.0.1/inspector/busy", {
    method: "POST",
    headers: {
      authorization: `Bearer ${token}`,
      "content-type": "application/json",
    },
    body: JSON.stringify({ viewer: "test" }),
  });
  return (await node.http!.fetch(request, {
    address: "127.0.0.1",
    port: 50_000,
  })).json();
}

for (
  const actor of [
    node.actor(solver.name),
    node.actor("video", "1"),
    node.actor("cart", "1"),
  ]
) {
  await poll();
  await actor.ask(go, patiently);
  await pause(200);
}
console.log(
  JSON.stringify({ ...await poll(), problems: await problemsOf(node) }),
);
await node.stop();
