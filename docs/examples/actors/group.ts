import { type Reply, startNode } from "rookery";
import assert from "node:assert/strict";
import { fromTransition } from "xstate";

interface Actors {
  jobs: { type: "square"; n: number; reply: Reply<number> };
  [name: `worker-${string}`]: Actors["jobs"];
}

const worker = fromTransition((done: number, event: Actors["jobs"]) => {
  event.reply(event.n ** 2);
  return done + 1;
}, 0);

const node = await startNode<Actors>({ topologies: {} });
node.spawn(`worker-${crypto.randomUUID()}`, worker, { groups: ["jobs"] });

const jobs = node.group("jobs");
const options = { timeoutMs: 2_000, retries: 1 };
assert.equal(await jobs.ask({ type: "square", n: 7 }, options), 49);
await node.stop();
