/** `postpone` fits a typed machine, and replies keep their types. `deno task check` checks what the assertions can't. */
import assert from "node:assert/strict";
import { type ByKey, postpone, type Reply, reply, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { setup } from "xstate";

const shop = setup({
  types: {
    context: {} as { stock: number },
    events: {} as
      | { type: "price"; count: number; reply: Reply<number> }
      | { type: "take" }
      | { type: "open" },
  },
  guards: { inStock: ({ context }) => context.stock > 0 },
}).createMachine({
  context: { stock: 1 },
  initial: "asleep",
  states: {
    asleep: { on: { price: { ...postpone, target: "closed" } } },
    closed: { on: { open: "open", "*": postpone } },
    open: {
      on: {
        price: { actions: reply(({ event }) => event.count * 3) },
        take: [{ guard: "inStock", target: "closed" }, postpone],
      },
    },
  },
});

Deno.test("a typed machine takes postpone in each form, and its replies keep their types", async () => {
  const sim = simulation({ seed: 1 });
  type Actors = { named: typeof shop; keyed: ByKey<typeof shop> };
  const node = await sim.settle(
    startNode<Actors>({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const named = node.spawn("named", shop, { postponedMax: 1 });
  node.host("keyed", shop, { store: false, postponedMax: 1 });
  for (const actor of [named, node.actor("keyed", "1")]) {
    const price: Promise<number> = actor.ask({ type: "price", count: 2 });
    actor.send({ type: "open" });
    assert.equal(await sim.settle(price), 6);
  }
  // @ts-expect-error The limit is a number.
  assert.throws(() => node.spawn("other", shop, { postponedMax: "1" }));
  await sim.settle(node.stop());
});
