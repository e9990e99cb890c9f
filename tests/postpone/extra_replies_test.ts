// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { alone } from "../handlers/cases.ts";
import { kinds, testKinds } from "./cluster.ts";

testKinds(
  kinds,
  "the first of two answers in a step counts",
  async (cluster) => {
    const actions = assign(({ event }: any) => {
      event.reply("first");
      event.reply("second");
      return {};
    });
    const machine = createMachine({ on: { quote: { actions } } } as any);
    const { actor } = await alone(cluster, machine);
    assert.equal(await cluster.settle(actor.ask({ type: "quote" })), "first");
  },
);

testKinds(
  ["named"],
  "a rejected promise as a reply after the snapshot is no unhandled rejection",
  async (cluster) => {
    let kept: any;
    const actions = ({ event }: any) => void (kept = event);
    const machine = createMachine({ on: { quote: { actions } } } as any);
    const { actor } = await alone(cluster, machine);
    await cluster.settle(actor.ask({ type: "quote" }));
    assert.throws(
      () => kept.reply(Promise.reject(new Error("Out of stock"))),
      /already got a snapshot/,
    );
    await cluster.advance(100);
  },
);
