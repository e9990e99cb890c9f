// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { scenario } from "../../support/sim_scenario.ts";
import { keysUpTo, saved, SavingNodes } from "./nodes.ts";

const game = createMachine({
  initial: "open",
  states: {
    open: { on: { end: "over", start: "timed" } },
    timed: { after: { 300: "over" } },
    over: { type: "final" },
  },
  on: {
    "rookery.presence": {
      guard: ({ event }) => event.present.length > 1,
      target: ".over",
    },
  },
});

const uses: readonly ((actor: any) => Promise<unknown>)[] = [
  (actor) => actor.reportPresent(["ann"]),
  (actor) => actor.reportPresent(["bob"]),
  (actor) => actor.ask({ type: "end" }),
  (actor) => actor.ask({ type: "start" }),
  (actor) => actor.result({ timeoutMs: 50 }),
];

scenario(
  "every key stops once its users have left, however it was used or has finished",
  async (seed) => {
    for (const { store } of [saved, { store: false }]) {
      await using all = new SavingNodes(seed);
      const dice = all.sim.random.fork("uses"), keys = keysUpTo(12);
      const pick = <T>(from: readonly T[]): T =>
        from[Math.floor(dice.next() * from.length)]!;
      const join = () => all.saving(game, { store, idleMs: 1_000 });
      const nodes = [await join()];
      for (let left = 50; left > 0; left--) {
        if (left === 25) nodes.push(await join());
        await all.settle(pick(uses)(pick(nodes).actor("room", pick(keys))))
          .catch((error) =>
            assert.match(error.code ?? error.stack, /timeout|unhandled|exit/)
          );
      }
      await all.pass(15_000);
      assert.deepEqual(nodes.map(({ keyed }) => keyed.count("room")), [0, 0]);
    }
  },
  { known: [2] },
);
