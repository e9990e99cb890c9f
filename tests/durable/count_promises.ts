/**
 * Prints what one workflow at a time costs, in promises and in calls of the store. The argument may be the URL of a database.
 *
 * @module
 */
import { startNode } from "rookery";
import { type Append, MemoryStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";

const counts = { promises: 0, appends: 0, loads: 0 };

class Counting extends MemoryStore {
  override load(id: string) {
    counts.loads++;
    return super.load(id);
  }

  override append(batch: readonly Append[]) {
    counts.appends += batch.length;
    return super.append(batch);
  }
}

const step = (onDone: string) => ({
  invoke: { src: fromPromise(() => Promise.resolve()), onDone },
});
const store = Deno.args[0] ?? new Counting();
const node = await startNode({ topologies: {}, durable: { store } });
node.host(
  "flow",
  createMachine({
    initial: "new",
    states: {
      new: { on: { start: "first" } },
      first: step("second"),
      second: step("third"),
      third: step("done"),
      done: { type: "final" },
    },
  }),
);

async function run(from: number, count: number) {
  for (let key = from; key < from + count; key++) {
    const actor = node.actor("flow", `${key}`);
    await actor.ask({ type: "start" });
    await actor.waitFor(({ status }) => status === "done");
  }
}

await run(0, 50);
const before = { ...counts };
// Deno's `node:async_hooks` doesn't report promises.
const { core } = Reflect.get(Deno, Reflect.get(Deno, "internal"));
core.setPromiseHooks(() => void counts.promises++);
await run(50, 200);
console.log(JSON.stringify({
  promises: (counts.promises - before.promises) / 200,
  appends: (counts.appends - before.appends) / 200,
  loads: (counts.loads - before.loads) / 200,
}));
await node.stop();
