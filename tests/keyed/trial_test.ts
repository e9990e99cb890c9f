import assert from "node:assert/strict";
import { copyMachine } from "../../actors/keyed/copy.ts";
import { Copy } from "../../src/keyed/copy.ts";
import { scenario } from "../support/sim_scenario.ts";
import { trial } from "./trial/trial.ts";
import { type Kind, worlds } from "./trial/world.ts";

const drawn = Object.values(copyMachine.root.states).flatMap((from) =>
  [...from.transitions.values()].flat()
    .map(({ target }) => `${from.key} → ${target![0]!.key}`)
);

/** Runs the trial, and also returns the changes of state that copies have made. */
async function watchedTrial(kind: Kind, seed: number) {
  const changes = new Set<string>(), { enter } = Copy.prototype;
  Copy.prototype.enter = function (state) {
    changes.add(`${this.state.type} → ${state.type}`);
    enter.call(this, state);
  };
  const { faults, counts } = await trial(kind, seed)
    .finally(() => Copy.prototype.enter = enter);
  return { faults, counts, changes: [...changes] };
}

const known: Partial<Record<Kind, number[]>> = {
  calm: [770],
  busy: [92],
  change: [2080406594],
  loss: [1639],
  split: [1, 106, 376103510],
};

for (const [kind, what] of Object.entries(worlds)) {
  scenario(`keyed actors keep their rules while ${what}`, async (seed) => {
    const { faults, counts, changes } = await watchedTrial(kind as Kind, seed);
    const story =
      `Its story: deno run -A --no-check tests/keyed/trial/run.ts ${seed} ${kind}`;
    assert.deepEqual(faults, [], [...faults, story].join("\n"));
    assert.deepEqual(changes.filter((each) => !drawn.includes(each)), []);
    assert.ok(counts.asks! > 20 && changes.length > 2, JSON.stringify(counts));
  }, { count: 4, known: known[kind as Kind] });
}
