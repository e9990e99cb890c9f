import assert from "node:assert/strict";
import type { ByKey } from "rookery";
import { setup } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

const bill = setup({
  types: {
    input: {} as { cents: bigint },
    context: {} as { cents: bigint },
    events: {} as { type: "pay" },
    output: {} as bigint,
  },
}).createMachine({
  context: ({ input }) => {
    if (input.cents < 0) throw new RangeError("negative");
    return input;
  },
  initial: "open",
  states: {
    open: { on: { pay: "paid" }, after: { 60_000: "paid" } },
    paid: { type: "final" },
  },
  output: ({ context }) => context.cents,
});

interface Actors {
  bill: ByKey<typeof bill>;
}

Deno.test("of two replicas that create an actor, one does, and both get its result", async () => {
  await using all = new Replicas<Actors>();
  const nodes = [await all.start(), await all.start()];
  for (const node of nodes) node.host("bill", bill, { requireCreate: true });
  const actors = nodes.map((node) => node.actor("bill", "1"));
  const answers = await all.sim.settle(
    Promise.all(actors.map((actor, at) => actor.create({ cents: BigInt(at) }))),
  );
  assert.deepEqual(answers.map(({ existed }) => existed).sort(), [false, true]);
  assert.ok(answers.every(({ snapshot }) => snapshot.matches("open")));
  const cents = BigInt(answers.findIndex(({ existed }) => !existed));
  const results: Promise<bigint[]> = Promise.all(
    actors.map((actor) => actor.result()),
  );
  await assert.rejects(all.sim.settle(actors[0]!.result({ timeoutMs: 50 })), {
    code: "timeout",
  });
  await all.sim.advanceAsync(60_000);
  assert.deepEqual(await all.sim.settle(results), [cents, cents]);
  assert.ok((await all.sim.settle(actors[0]!.create({ cents: 9n }))).existed);
});

Deno.test("with requireCreate, neither a mistyped key nor bad input creates an actor", async () => {
  await using all = new Replicas<Actors>();
  const node = await all.start();
  node.host("bill", bill, { requireCreate: true });
  const actor = node.actor("bill", "1");
  await assert.rejects(
    all.sim.settle(actor.create({ cents: -1n })),
    /negative/,
  );
  // @ts-expect-error The input is required.
  await assert.rejects(all.sim.settle(actor.create()), TypeError);
  for (
    const call of [
      () => actor.ask({ type: "pay" }),
      () => actor.snapshot(),
      () => actor.result(),
    ]
  ) {
    await assert.rejects(all.sim.settle<unknown>(call()), {
      code: "noproc",
      message: /bill\/1 doesn't exist/,
    });
  }
  assert.equal(await all.store.load("bill/1"), undefined);

  await all.sim.settle(actor.create({ cents: 1n }));
  const waiting = assert.rejects(actor.result(), { code: "noproc" });
  await all.sim.settle(Promise.all([actor.delete(), waiting]));
  assert.ok(!(await all.sim.settle(actor.create({ cents: 2n }))).existed);
});

Deno.test("create uses its own input after a read, and knows its actor after a lost answer", async () => {
  await using all = new Replicas<Actors>();
  let losses = 1;
  const node = await all.start(intercepted(all.store, async (call, method) => {
    const result = await call();
    if (method === "append" && losses-- > 0) throw new Error("lost");
    return result;
  }));
  node.host("bill", bill, { input: () => ({ cents: 0n }) });
  const actor = node.actor("bill", "1");
  const [, { existed, snapshot }] = await all.sim.settle(
    Promise.all([actor.snapshot(), actor.create({ cents: 5n })]),
  );
  assert.deepEqual([existed, snapshot.context.cents], [false, 5n]);
  assert.equal((await all.store.history("bill/1", { limit: 9 })).length, 1);
});

Deno.test("an event that is enqueued too early doesn't keep create from bringing the input", async () => {
  await using all = new Replicas<Actors>();
  const node = await all.start(), actor = node.actor("bill", "1");
  // @ts-expect-error A mistyped key would start the machine without its input.
  node.host("bill", bill, { index: {}, work: {} });
  await actor.enqueue({ type: "pay" });
  await all.sim.advanceAsync(1_000);
  await all.sim.settle(actor.create({ cents: 1n }));
  assert.equal(await all.sim.settle(actor.result()), 1n);
});
