// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { assign, createMachine } from "xstate";
import { alone } from "../handlers/cases.ts";
import { kinds, movingKinds, testKinds } from "../postpone/cluster.ts";

/** Finishes on `close`, whatever it still owes. */
function deskWith(actions: unknown): unknown {
  return createMachine({
    context: {},
    initial: "open",
    states: {
      open: { on: { quote: { actions }, close: "closed" } },
      closed: { type: "final" },
    },
  } as any);
}

testKinds(
  kinds,
  "a promised answer arrives after its actor has finished, with an id as without",
  async (cluster) => {
    const promise = (reply as any)(() => cluster.sleep(500).then(() => 7));
    const { actor } = await alone(cluster, deskWith(promise));
    const asks = [{ id: "a" }, {}].map((options) =>
      actor.ask({ type: "quote" }, options)
    );
    await cluster.advance(100);
    actor.send({ type: "close" });
    assert.deepEqual(await cluster.outcomes(asks), [7, 7]);
  },
);

testKinds(
  movingKinds,
  "a repeat learns that the actor has finished without an answer",
  async (cluster) => {
    const keep = assign(({ event }: any) => ({ waiting: event.reply }));
    const { actor } = await alone(cluster, deskWith(keep));
    const ask = () => actor.ask({ type: "quote" }, { id: "a" });
    const first = ask(), finished = /finished before it replied/;
    await cluster.advance(100);
    actor.send({ type: "close" });
    await assert.rejects(cluster.settle(first), finished);
    await assert.rejects(cluster.settle(ask()), finished);
  },
);
