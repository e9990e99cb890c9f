/** A job is a durable actor. The giver and the workers all host it, and differ only in their slots. */
import { setTimeout } from "node:timers";
import { type ByKey, startNode } from "rookery";
import { assign, fromPromise, setup } from "xstate";

const square = fromPromise<number, number>(async ({ input: n }) => {
  console.log(`Job ${n}`);
  if (n === 13) throw new RangeError("13 is bad luck");
  await new Promise((resolve) => setTimeout(resolve, 200));
  return n ** 2;
});

const job = setup({
  types: { context: {} as { n: number; result: string }, input: {} as number },
  actors: { square },
}).createMachine({
  context: ({ input }) => ({ n: input, result: "" }),
  initial: "running",
  states: {
    running: {
      invoke: {
        src: "square",
        input: ({ context }) => context.n,
        onDone: {
          target: "over",
          actions: assign({ result: ({ event }) => `${event.output}` }),
        },
        onError: {
          target: "over",
          actions: assign({ result: ({ event }) => `${event.error}` }),
        },
      },
    },
    over: { type: "final" },
  },
  output: ({ context }) => context.result,
});

/** Starts a node that runs up to `slots` jobs at once. */
export async function startWith(slots: number) {
  const node = await startNode<{ job: ByKey<typeof job> }>({
    topologies: {}, // no discovery on the network
    distribution: { cookie: "biscuit", connect: [{ epmd: "localhost" }] },
    durable: { store: "jobs.db" }, // on several computers, use PostgreSQL
  });
  node.host("job", job, {
    requireCreate: true,
    deleteDoneAfterMs: 3_600_000,
    work: { square: { perNode: { concurrency: slots } } },
  });
  return node;
}
