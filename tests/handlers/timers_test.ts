// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import {
  type Cluster,
  kinds,
  movingKinds,
  testKinds,
} from "../postpone/cluster.ts";
import { alone, troublesOf } from "./cases.ts";

function alarms(cluster: Cluster) {
  return fromHandlers({
    context: { rung: [] as object[] },
    handlers: {
      set: ({ enqueue }, { n, id, delay }: any) =>
        enqueue.raise({ type: "ring", n }, { id, delay }),
      ring: ({ context }, fields: object) => void context.rung.push(fields),
    },
    work: {
      async slow({ enqueue, refuse, step }, { cancels, isRefused }: any) {
        await step("wait", () => cluster.sleep(20_000));
        if (cancels) enqueue.cancel(cancels);
        if (isRefused) return refuse("no");
      },
    },
  });
}

testKinds(kinds, "a timer replaces the one with its id", async (cluster) => {
  const { actor } = await alone(cluster, alarms(cluster));
  for (const [n, id] of ["a", "a", "b", undefined, undefined].entries()) {
    await cluster.settle(actor.ask({ type: "set", n, id, delay: 100 + n }));
  }
  await cluster.advance(1_000);
  assert.deepEqual(await cluster.contextOf(actor), {
    rung: [{ n: 1 }, { n: 2 }, { n: 3 }, { n: 4 }],
  });
});

for (
  const [sentence, events, rung] of [
    ["can be cancelled", [{ type: "slow", cancels: "a" }], [2]],
    [
      "can be replaced",
      [{ type: "slow" }, { type: "set", n: 3, id: "a", delay: 100 }],
      [2, 3],
    ],
    [
      "outlasts a cancellation by a handler that refuses",
      [{ type: "slow", cancels: "a", isRefused: true }],
      [1, 2],
    ],
  ] as const
) {
  testKinds(
    kinds,
    `a timer that has fired and waits behind work ${sentence}`,
    async (cluster) => {
      const { actor } = await alone(cluster, alarms(cluster));
      await cluster.settle(
        actor.ask({ type: "set", n: 1, id: "a", delay: 100 }),
      );
      await cluster.settle(
        actor.ask({ type: "set", n: 2, id: "b", delay: 200 }),
      );
      await cluster.outcomes(
        events.map((event) => actor.ask(event, { timeoutMs: 60_000 })),
      );
      await cluster.advance(1_000);
      assert.deepEqual(await cluster.contextOf(actor), {
        rung: rung.map((n) => ({ n })),
      });
      assert.deepEqual(troublesOf(cluster), []);
    },
  );
}

testKinds(
  movingKinds,
  "a timer that waits behind work can be cancelled after a move, and stays so",
  async (cluster) => {
    const { host, actor } = await cluster.run(alarms(cluster));
    await cluster.settle(actor.ask({ type: "set", n: 1, id: "a", delay: 100 }));
    await cluster.settle(actor.ask({ type: "set", n: 2, id: "b", delay: 200 }));
    actor.send({ type: "slow", cancels: "a" });
    await cluster.advance(300);
    const second = await cluster.startHost(alarms(cluster));
    await cluster.stop(host);
    await cluster.advance(30_000);
    await cluster.startHost(alarms(cluster));
    await cluster.stop(second);
    await cluster.advance(1_000);
    assert.deepEqual(await cluster.contextOf(actor), { rung: [{ n: 2 }] });
  },
);
