// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { scenario } from "../../support/sim_scenario.ts";
import { keysUpTo, SavingNodes } from "./nodes.ts";

const board = createMachine({
  context: { notes: [] as number[] },
  on: {
    note: {
      actions: assign({
        notes: ({ context, event }) => [...context.notes, event.note],
      }),
    },
  },
});

scenario(
  "while one host saves a type and one has it as durable, nothing that the durable one has acknowledged is lost",
  async (seed) => {
    await using all = new SavingNodes(seed);
    const dice = all.sim.random.fork("mixed"), keys = keysUpTo(4);
    const below = (n: number) => Math.floor(dice.next() * n);
    // Connected hosts would refuse all calls.
    const start = (at: number) =>
      all.saving(
        board,
        { idleMs: 1_500, ...at === 1 && { store: undefined } },
        { distribution: undefined },
      );
    const nodes = [await start(0), await start(1)];
    const acknowledged: [key: string, note: number][] = [];
    const calls: Promise<unknown>[] = [];
    for (let note = 0; note < 60; note++) {
      const at = below(2), key = keys[below(keys.length)]!, what = below(20);
      // A call may time out, since the other host may hold the row.
      calls.push(
        nodes[at].actor("room", key).ask({ type: "note", note })
          .then(() => at === 1 && acknowledged.push([key, note]), () => {}),
      );
      await all.pass(below(600));
      if (what < 2) all.cut.clear();
      else if (what === 2) all.cut.add(nodes[at]);
      else if (what === 3) {
        await all.settle(nodes[at].stop());
        nodes[at] = await start(at);
      }
    }
    all.cut.clear();
    await all.settle(Promise.all(calls));
    await all.settle(Promise.all(nodes.map((node) => node.stop())));
    assert.ok(acknowledged.length > 0);
    for (const [key, note] of acknowledged) {
      const { notes } = await all.storedOf(key);
      const count = notes.filter((each: any) => each === note).length;
      assert.equal(count, 1, `note ${note} of room/${key}`);
    }
  },
  { count: 24 },
);
