// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { kinds, testKinds } from "../postpone/cluster.ts";
import { alone, troublesOf } from "./cases.ts";

const add = ({ context }: any) => ++context.n;

testKinds(
  kinds,
  "events for the self of work reach its actor",
  async (cluster) => {
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { n: 0 },
        handlers: {
          add,
          echo: ({ enqueue }, { to }: any) =>
            enqueue.sendTo(to, { type: "add" }),
        },
        work: {
          run({ enqueue, self }) {
            enqueue.sendTo(self, { type: "add" });
            enqueue.raise({ type: "echo", to: self }, { delay: 100 });
          },
        },
      }),
    );
    await cluster.settle(actor.ask({ type: "run" }));
    await cluster.advance(1_000);
    assert.deepEqual(await cluster.contextOf(actor), { n: 2 });
    assert.deepEqual(troublesOf(cluster), []);
  },
);

const event = { type: "add" };

const mistakes: [RegExp, (given: any) => unknown][] = [
  [/no reference/, ({ enqueue }) => enqueue.sendTo(undefined, event)],
  [/no reference/, ({ enqueue }) => enqueue.sendTo("desk", event)],
  [/options/, ({ enqueue, self }) => enqueue.sendTo(self, event, { delay: 9 })],
  [/delay/, ({ enqueue }) => enqueue.raise(event, { delay: NaN })],
  [/delay/, ({ enqueue }) => enqueue.raise(event, { delay: "60000" })],
  [/read.?only/, (given) => given.context = { n: 5 }],
];

testKinds(
  kinds,
  "a handler fails for what couldn't take effect as written",
  async (cluster) => {
    const run = (given: any, { at }: any) => {
      add(given);
      mistakes[at]![1](given);
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { n: 0 },
        handlers: { add, run },
        work: { slow: run },
      }),
    );
    for (const [at, [message]] of mistakes.entries()) {
      for (const type of ["run", "slow"]) {
        await assert.rejects(cluster.settle(actor.ask({ type, at })), message);
      }
    }
    assert.deepEqual(await cluster.contextOf(actor), { n: 0 });
  },
);
