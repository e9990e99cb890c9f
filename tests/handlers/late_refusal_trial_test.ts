/**
 * Work is interrupted in a random step, and its next run refuses at a random place. The actor is parked if and only if
 * that place lies before a step that has begun. A deployment may have renamed or removed finished steps meanwhile.
 * No step that has succeeded runs again.
 */
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { forEachSeed } from "rookery/sim";
import { Cluster, upTo } from "../postpone/cluster.ts";
import { seedsOf } from "../support/sim_scenario.ts";

const name =
  "a later run's refusal parks work only before a step that has begun";

Deno.test(name, async () => {
  await forEachSeed(seedsOf(name, { count: 96 }), async (seed) => {
    await using cluster = new Cluster("durable", { seed });
    const { random } = cluster.sim.host("10.0.9.9");
    const below = (end: number) => random.bytes(1)[0]! % end;
    // The steps of a stage run in parallel.
    const stages = upTo(1 + below(4)).map((stage) =>
      upTo(1 + below(3)).map((step) => `${stage}.${step}`)
    );
    const brokenAt = below(stages.length), stage = stages[brokenAt]!;
    const broken = stage[below(stage.length)];
    const refusesAt = below(stages.length + 1), isKilled = below(2) === 0;
    const later = stages.slice(0, refusesAt).map((names, at) =>
      names.flatMap((it) =>
        at < brokenAt ? [[it], [it], [`${it} renamed`], []][below(4)]! : it
      )
    );
    const succeeded: string[] = [];
    let isLater = false;
    const perform = (step: string) => {
      if (isLater || step !== broken) return succeeded.push(step);
      return isKilled ? new Promise(() => {}) : assert.fail("504");
    };
    const machine = fromHandlers({
      context: {},
      work: {
        async pay({ step, refuse }) {
          for (const names of isLater ? later : stages) {
            await Promise.all(names.map((it) => step(it, () => perform(it))));
          }
          return refuse("closed");
        },
      },
    });

    const { host, actor } = await cluster.run(machine);
    const asked = actor.ask({ type: "pay" }, { id: "1", timeoutMs: 60_000 });
    // A step is recorded as running after two seconds.
    await cluster.advance(isKilled ? 3_000 : 500);
    isLater = true;
    if (isKilled) {
      cluster.kill(host);
      await cluster.startHost(machine);
    }
    await assert.rejects(
      cluster.settle(asked),
      refusesAt <= brokenAt ? { code: "parked" } : { reason: "closed" },
    );
    assert.deepEqual(succeeded, [...new Set(succeeded)]);
  });
});
