import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { deletionOf } from "../../src/durable/format/deletion.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

const job = ({ node }: FleetNode) => node.actor("slow", "1");

const ways: [string, string, (replica: FleetNode, fleet: Fleet) => unknown][] =
  [
    ["leaving the state", "left", (a) => job(a).ask({ type: "cancel" })],
    ["a deletion", "deleted", (a) => job(a).delete()],
    [
      "a deletion by the command",
      "deleted",
      async (_, { store }) =>
        store.append([deletionOf("slow/1", (await store.load("slow/1"))!, "")]),
    ],
    ["a timeout", "timeout", (_, fleet) => fleet.pass(100_000)],
    ["a stop of the node", "handover", ({ node }) => void node.stop()],
  ];

for (const [way, cause, end] of ways) {
  Deno.test(`after ${way}, the reason of the signal is an AbortError with the cause "${cause}"`, async () => {
    const fleet = new Fleet();
    const a = await fleet.start({ drain_ms: 1_000 });
    const signals: AbortSignal[] = [];
    const work = fromPromise(({ signal }) =>
      new Promise(() => signals.push(signal))
    );
    a.node.host(
      "slow",
      createMachine(
        {
          initial: "working",
          states: {
            working: {
              invoke: { src: "work", onError: "over" },
              on: { cancel: "over" },
            },
            over: {},
          },
        },
        { actors: { work } },
      ),
      { work: { work: { timeoutMs: 100_000 } } },
    );
    await fleet.sim.settle(job(a).create());
    await end(a, fleet);
    await fleet.pass(5_000);
    assert.deepEqual(
      signals.map(({ reason }) => [reason?.name, reason?.cause]),
      [["AbortError", cause]],
    );
  });
}
