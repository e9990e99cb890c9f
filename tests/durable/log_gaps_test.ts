import assert from "node:assert/strict";
import { fromSteps, logOf } from "rookery/durable";
import { type AnyActorRef, createMachine, fromPromise } from "xstate";
import type { PipeBatch } from "../../src/durable/format/logs.ts";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

/** Runs work on a store that confirms the first batch with `"b"`, and loses it. `end` gets how a call of the work has ended. */
async function afterLoss(workOf: (end: (how: string) => void) => unknown) {
  await using replicas = new Replicas();
  let hasLost = false;
  const node = await replicas.start(
    intercepted(replicas.store, (call, method: unknown, [given]) => {
      const batch = method === "writeLogs" && (given as PipeBatch[])[0]!;
      if (hasLost || !batch || !batch.bodies.join().includes('"b"')) {
        return call();
      }
      hasLost = true;
      return Promise.resolve([{ first: 1, last: 2, start: 1 }]);
    }),
  );
  const { promise, resolve } = Promise.withResolvers<string>();
  node.host(
    "job",
    createMachine({ invoke: { src: workOf(resolve) as never } }),
  );
  await replicas.sim.settle(node.actor("job", "1").create());
  const how = await replicas.sim.settle(promise);
  assert.equal(replicas.reported("store_rewound").length, 1);
  return how;
}

Deno.test("a pipe doesn't resolve once the store has lost one of its batches", async () => {
  async function* tokens(self: AnyActorRef) {
    for (const token of "abc") {
      yield token;
      await logOf(self, "answer").read();
    }
  }
  const how = await afterLoss((end) =>
    fromPromise(({ self }) =>
      logOf(self, "answer").pipe(tokens(self))
        .then(() => end("resolved"), () => end("rejected"))
    )
  );
  assert.equal(how, "rejected");
});

Deno.test("a step doesn't resolve once the store has lost the one before", async () => {
  const how = await afterLoss((end) =>
    fromSteps(async ({ step }) => {
      await step("a", () => 1);
      await step("b", () => 2);
      await step("c", () => 3).then(
        () => end("resolved"),
        () => end("rejected"),
      );
    })
  );
  assert.equal(how, "rejected");
});
