import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";
import { cluster } from "../support/sim_cluster.ts";
import { connecting } from "../support/sim_distribution.ts";

const machine = createMachine({ on: { move: { actions: () => {} } } });

Deno.test("a call that lacks its key, or has one for a spawned actor, says so on each node", async () => {
  const { sim, members } = await cluster(
    2,
    { seed: 1 },
    { ...connecting(), durable: { store: new MemoryStore() } },
  );
  members[0].node.host("room", machine, { store: false });
  members[0].node.host("order", machine);
  members[0].node.spawn("lamp", machine);
  await sim.advanceAsync(5_000);
  for (const { node, events } of members) {
    for (
      const [name, key, advice] of [
        ["room", undefined, /key is missing .* node.actor\("room", key\)$/],
        ["order", undefined, /key is missing .* node.actor\("order", key\)$/],
        ["lamp", "42", /has no key. Use node.actor\("lamp"\)$/],
        ["nobody", undefined, /\(waited \d+ ms\)$/],
        ["nobody", "42", /\(waited \d+ ms\)$/],
      ] as const
    ) {
      const actor = node.actor(name, key!);
      for (
        const call of [
          () => actor.ask({ type: "move" }),
          () => actor.snapshot(),
        ]
      ) {
        await assert.rejects(sim.settle(call()), {
          code: "noproc",
          message: advice,
        });
      }
      actor.send({ type: "move" });
      await sim.advanceAsync(70_000);
      const drop = events.findLast(({ type }) => type === "message_dropped");
      assert(drop?.type === "message_dropped" && drop.to === actor.name, name);
      if (name === "nobody") assert.equal(drop.advice, undefined);
      else assert.match(drop.advice!, advice);
    }
  }
  await sim.settle(Promise.all(members.map(({ node }) => node.stop())));
});
