// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, forwardTo } from "xstate";
import { alone } from "../handlers/cases.ts";
import { kinds, testKinds } from "./cluster.ts";

/** Calls `reply` in the middle of a step, which then throws. */
function answersAndThrows(answer: unknown): any {
  const actions = assign(({ event }: any) => {
    event.reply(answer);
    throw new Error("Out of stock");
  });
  return createMachine({ on: { order: { actions } } } as any);
}

testKinds(
  kinds,
  "the answer of a child whose step then fails doesn't count",
  async (cluster) => {
    const parent = createMachine({
      initial: "open",
      states: {
        open: {
          invoke: {
            id: "clerk",
            src: answersAndThrows("yes"),
            onError: "shut",
          },
          on: { order: { actions: forwardTo("clerk") } },
        },
        shut: {},
      },
    });
    const { actor } = await alone(cluster, parent);
    await assert.rejects(cluster.settle(actor.ask({ type: "order" })));
    assert.equal((await cluster.settle(actor.snapshot())).value, "shut");
  },
);

testKinds(
  // In a durable actor, such an answer fails the step itself.
  kinds.filter((kind) => kind !== "durable"),
  "a caller learns that the step has failed, although its answer couldn't be sent",
  async (cluster) => {
    const { actor } = await alone(cluster, answersAndThrows({ run() {} }));
    const asked = actor.ask({ type: "order" });
    await assert.rejects(cluster.settle(asked), /Out of stock/);
  },
);
