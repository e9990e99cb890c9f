import assert from "node:assert/strict";
import { reply } from "rookery";
import { assign, createMachine } from "xstate";
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { intercepted } from "../support/store_link.ts";
import { TestNode } from "./world.ts";

const ticker = createMachine({
  id: "m",
  context: { n: 0 },
  initial: "ticking",
  states: { ticking: { after: { 1: { target: "ticking", reenter: true } } } },
  on: {
    add: {
      actions: [
        assign(({ context }) => ({ n: context.n + 1 })),
        reply(({ context }) => context.n as never),
      ],
    },
  },
});

Deno.test("a repeated request is answered by an actor whose timer is due again after each write", async () => {
  const clock = new VirtualClock();
  let receiptReads = 0;
  const slowly = async (call: () => Promise<unknown>, method: unknown) => {
    if (method === "readReceipts") receiptReads++;
    await new Promise<void>((go) => clock.setTimeout(go, 20));
    return await call();
  };
  const node = new TestNode({
    name: "a",
    process: "a1",
    clock,
    store: intercepted(new MemoryStore(), slowly),
    machines: [ticker],
    peers: () => [],
    deliver: (to, batch) => to.host.receive(batch),
  });
  const add = (id: string) =>
    clock.settle(node.ask("m/1", { type: "add" }, id));
  const answers = [];
  for (const id of ["one", "two", "one", "three"]) answers.push(await add(id));
  assert.deepEqual(answers, [1, 2, 1, 3]);
  assert.equal(receiptReads, 1, "only the repeated request reads receipts");
});
