/**
 * A failure below a supervisor or a pool doesn't end the process, which would fail these tests, and isn't lost.
 *
 * @module
 */
import assert from "node:assert/strict";
import { assign, createMachine, fromCallback } from "xstate";
import {
  childOf,
  childrenOf,
  crash,
  type Logic,
  pool,
  startTree,
  supervisor,
} from "../../src/otp/mod.ts";

const error = new Error("disk full");
const fail = () => Promise.reject(error);
const turn = () => new Promise((resolve) => setTimeout(resolve));

const supervised = (logic: Logic) =>
  startTree(
    supervisor({
      id: "app",
      strategy: "one_for_one",
      children: [{ id: "worker", logic }],
    }),
  );

function pooled(logic: Logic) {
  const tree = startTree(pool({ logic, restart: "permanent" }));
  tree.root.send({ type: "pool.start", id: "worker" });
  return tree;
}

/** The errors that are printed until `run` has settled down. */
async function printedBy(run: () => unknown) {
  const printed: Error[] = [], original = console.error;
  console.error = (_prefix, error) => void printed.push(error);
  try {
    await run();
    await turn();
  } finally {
    console.error = original;
  }
  return printed;
}

for (const start of [supervised, pooled]) {
  Deno.test(`a rejection restarts a ${start.name} actor`, async () => {
    const saving = createMachine({ on: { save: { actions: fail } } });
    const listening = fromCallback(({ receive }) => receive(fail));
    const invoking = createMachine({ invoke: { src: saving } });
    for (const logic of [saving, listening, invoking]) {
      const { root, lifecycle, stop } = start(logic);
      const worker = childrenOf(root)[0]!;
      const target = childrenOf(worker)[0] ?? worker, errors: unknown[] = [];
      target.subscribe(() => {});
      worker.subscribe({ next() {} });
      worker.subscribe({ error: (error: unknown) => errors.push(error) });
      target.send({ type: "save" });
      await turn();
      await turn();
      assert.deepEqual(errors, [error]);
      assert.equal(lifecycle.troubleOf("worker").restarts, 1);
      stop();
    }
  });
}

Deno.test("the rejection of a promise in the context is printed, and the actor continues", async () => {
  const tree = supervised(
    createMachine({ on: { save: { actions: assign({ saved: fail }) } } }),
  );
  const worker = childOf(tree.root, "worker")!;
  const printed = await printedBy(() => worker.send({ type: "save" }));
  assert.deepEqual(printed.map(({ cause }) => cause), [error]);
  assert.equal(worker.getSnapshot().status, "active");
  tree.stop();
});

Deno.test("a tree that fails prints its error, unless the program has read closed", async () => {
  const idle = createMachine({});
  assert.deepEqual(await printedBy(() => crash(supervised(idle).root, error)), [
    error,
  ]);
  const broken = fromCallback(fail as () => void);
  assert.deepEqual(
    await printedBy(() => assert.rejects(supervised(broken).closed, /gave up/)),
    [],
  );
});
