/**
 * A replica for `workers_bench.ts`. Its arguments are the store and `concurrency`. It takes one command per line:
 *
 * - `create NAME COUNT` creates jobs, and prints `created`.
 * - `hold` keeps jobs from ending until `release`.
 * - `count` prints how many jobs have run here since the previous `count`.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode, waitForNodes } from "rookery";
import { fromPromise, setup } from "xstate";

const JOB_MS = 10, CALLERS = 32;

const [store, concurrency] = process.argv.slice(2);
let count = 0, gate: PromiseWithResolvers<void> | undefined;

const run = fromPromise(async () => {
  await gate?.promise;
  await sleep(JOB_MS);
  count++;
});
const job = setup({ actors: { run } }).createMachine({
  initial: "running",
  states: {
    running: { invoke: { src: "run", onDone: "done" } },
    done: { type: "final" },
  },
});

const node = await startNode({
  topologies: {},
  distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
  durable: { store: store!, lease_ms: 60_000 },
});
node.host("job", job, { work: { run: { concurrency: Number(concurrency) } } });
await waitForNodes(node, 3, { timeoutMs: 60_000 });
console.log("ready");

for await (const line of createInterface({ input: process.stdin })) {
  const [command, name, length] = line.split(" ");
  if (command === "hold") gate = Promise.withResolvers();
  if (command === "release") gate!.resolve();
  if (command === "count") {
    console.log(`ran ${count}`);
    count = 0;
  }
  if (command !== "create") continue;
  let next = 0;
  await Promise.all(Array.from({ length: CALLERS }, async () => {
    while (next < Number(length)) {
      const actor = node.actor("job", `${name}${next++}`);
      await actor.create(undefined, { timeoutMs: 60_000 });
    }
  }));
  console.log("created");
}
await node.stop();
