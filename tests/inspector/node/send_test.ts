import assert from "node:assert/strict";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { log, machineOf } from "../../postpone/machines.ts";
import { Cluster, superuser } from "../recent/cluster.ts";

const till = machineOf({
  initial: "busy",
  states: {
    busy: { on: { pay: postpone, free: "idle" } },
    idle: { on: { pay: { actions: log } } },
  },
});

const kinds = {
  keyed: { store: false as const },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

for (const [kind, options] of Object.entries(kinds)) {
  for (const place of ["this node", "another node"]) {
    Deno.test(`a viewer's event for a busy key waits its turn (${kind}, on ${place})`, async () => {
      await using cluster = new Cluster();
      const { sim } = cluster, durable = { store: new MemoryStore() };
      const first = await cluster.start({ durable });
      const host = place === "this node"
        ? first
        : await cluster.start({ durable });
      host.host("till", till, options);
      await sim.advanceAsync(2_000);
      const response = await cluster.request(superuser, "durable", {
        what: "send",
        id: "till/1",
        event: { type: "pay", n: 1 },
      });
      assert.deepEqual(await response.json(), { isPending: true });
      await sim.advanceAsync(180_000);
      const actor = host.actor("till", "1");
      await sim.settle(actor.ask({ type: "free" }));
      await sim.advanceAsync(1_000);
      assert.deepEqual((await sim.settle(actor.snapshot())).context.log, [1]);
    });
  }
}
