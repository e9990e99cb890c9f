/**
 * A replica that runs jobs: `durable_replica.ts STORE [connected]`. It reads commands, and prints what happens.
 *
 *     go KEY MS   starts a job; with 0 ms, it lasts until `finish`
 *     note KEY    adds 1 to the job's count
 *     peers N     prints `peers` once it is connected to so many nodes
 *     finish
 *     stop
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import { effectId } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";

const finish = Promise.withResolvers<void>();

const job = createMachine({
  context: { ms: 0, notes: 0 },
  initial: "idle",
  on: {
    // An event that is processed twice shows as another run.
    go: {
      target: ".working",
      actions: assign({ ms: ({ event }) => event.ms }),
    },
    note: { actions: assign({ notes: ({ context }) => context.notes + 1 }) },
  },
  states: {
    idle: {},
    working: {
      invoke: {
        src: fromPromise<void, number>(async ({ input, self, signal }) => {
          const id = `${input} ms ${effectId(self)}`;
          console.log(`run ${id}`);
          signal.onabort = () => console.log(`aborted ${id}`);
          await (input > 0 ? sleep(input) : finish.promise);
          signal.onabort = null;
        }),
        input: ({ context }) => context.ms,
        onDone: "finished",
      },
    },
    finished: {},
  },
});

if (import.meta.main) {
  const node = await startNode(
    {
      durable: { store: process.argv[2]! },
      // On a busy machine, the last asks of a replica can outlast the default.
      drain_ms: 50_000,
      ...process.argv[3] === "connected"
        ? {
          name: `replica${process.pid}@127.0.0.1`,
          distribution: { cookie: "the cookie of this test" },
        }
        : { topologies: {} },
    },
    undefined,
    (event) => console.log(`${event.type} ${JSON.stringify(event)}`),
  );
  node.host("job", job);
  console.log("hosting");
  for await (const line of createInterface({ input: process.stdin })) {
    const [type = "", key = "", ms = 0] = line.split(" ");
    if (type === "stop") break;
    if (type === "finish") finish.resolve();
    else if (type === "peers") {
      for (let left = 600; node.nodes().length < Number(key); left--) {
        if (left === 0) throw new Error("The nodes did not connect");
        await sleep(100);
      }
      console.log("peers");
    } else {
      // These wait for a lease to run out, which takes longer on a busy machine.
      const options = key.startsWith("held") ? { timeoutMs: 50_000 } : {};
      node.actor("job", key).ask({ type, ms: Number(ms) }, options).then(
        () => console.log(`answered ${line}`),
        (error) => console.log(`failed ${line}: ${error}, ${error.cause}`),
      );
    }
  }
  await node.stop();
  process.exit();
}
