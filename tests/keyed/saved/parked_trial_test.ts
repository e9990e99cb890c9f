/**
 * After a bug has parked saved actors, a retry continues each one that no host holds, and names the others. Each then
 * finishes once, and keeps its context and request ids. Actors that weren't parked aren't written.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  findParkedSaves,
  HeldByHost,
  savedRetryOf,
} from "../../../src/durable/operate/parked_saves.ts";
import { alsoFrozen } from "../../freeze/also_frozen.ts";
import { add, SavingNodes } from "./nodes.ts";
import { closing } from "./closing.ts";
import { someOf } from "../../support/sim_scenario.ts";

for (
  const absence of someOf("absences of parked actors", ["idle", "restart"])
) {
  alsoFrozen(
    `a retry continues parked saved actors: ${absence}`,
    async (seed) => {
      await using all = new SavingNodes(seed);
      const closed: string[] = [];
      let isBroken = true;
      const machine = closing((key) => {
        if (isBroken) throw new Error("no price");
        closed.push(key);
      });
      const options = absence === "idle" ? { idleMs: 5_000 } : {};
      let node = await all.saving(machine, options);
      // More than one page of the search.
      const keys = Array.from({ length: 130 }, (_, at) => `${100 + at}`);
      const parked = keys.filter((_, at) => (at + seed) % 13 === 0);
      for (const key of keys) await all.ask(node, key, add, { id: "first" });
      for (const [at, key] of parked.entries()) {
        await all.ask(node, key, {
          type: (at + seed) % 2 ? "wait" : "work",
          key,
        });
      }
      await all.sim.advanceAsync(900_000);
      isBroken = false;
      if (absence === "restart") {
        await all.settle(node.stop());
        node = await all.saving(machine, options);
      }
      const held = parked[seed % parked.length]!;
      await all.contextOf(node, held);
      await all.pass(1_000);

      const skipped: any[] = [];
      const ids = await findParkedSaves(
        all.store,
        "room",
        (id, error) => skipped.push([id, error instanceof HeldByHost]),
      );
      const free = parked.filter((key) => key !== held);
      assert.deepEqual(ids, free.map((key) => `room/${key}`));
      assert.deepEqual([skipped, closed], [[[`room/${held}`, true]], []]);
      for (const id of ids) {
        const row = await all.store.load(id);
        const append = savedRetryOf(id, row, all.sim.clock.wallMs());
        assert.deepEqual(await all.store.append([append]), [true]);
      }
      await all.pass(31_000);
      assert.deepEqual(closed.toSorted(), free);
      await all.ask(node, held, add);
      await all.pass(2_000);
      assert.deepEqual(closed.toSorted(), parked);
      for (const key of free) {
        assert.equal(await all.ask(node, key, add, { id: "first" }), 1);
        assert.equal(await all.ask(node, key, add), 2);
      }
      assert.deepEqual(
        await findParkedSaves(all.store, "room", (id) => assert.fail(id)),
        [],
      );
      assert.deepEqual(all.losses, []);
    },
  );
}
