/**
 * Work is interrupted in a random step, and its next run refuses or returns at a random place. A refusal parks the actor if
 * and only if that place lies before a step that has begun. A return does so if the run has called no step, unless all begun
 * ones have failed. A deployment may have renamed or removed finished steps meanwhile. Only a `retry()` after that parking
 * accepts the end, and no step that has succeeded runs again.
 */
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { forEachSeed } from "rookery/sim";
import { Cluster, upTo } from "../postpone/cluster.ts";
import { seedsOf } from "../support/sim_scenario.ts";

const name = "a later run's end parks work only before a step that has begun";

Deno.test(name, async () => {
  await forEachSeed(seedsOf(name, { count: 128 }), async (seed) => {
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
    const refuses = below(2) === 0, isSpent = !isKilled && below(2) === 0;
    const policy = isSpent ? { attempts: 1 } : {};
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
            await Promise.all(
              names.map((it) => step(it, () => perform(it), policy)),
            );
          }
          return refuses ? refuse("closed") : "closed";
        },
      },
    });

    let { host, actor } = await cluster.run(machine);
    const ask = () =>
      actor.ask({ type: "pay" }, { id: "1", timeoutMs: 60_000 })
        .catch(({ reason, code }) => reason ?? code);
    const retry = () =>
      cluster.settle<unknown>(Object(host.actor("desk", "1")).retry());
    void ask();
    await cluster.advance(500);
    isLater = true;
    if (isKilled) {
      cluster.kill(host);
      host = await cluster.startHost(machine);
    } else if (isSpent) await retry();
    const haveAllFailed = !isKilled && brokenAt === 0 && stage.length === 1;
    const parks = refuses
      ? refusesAt <= brokenAt
      : later.flat().length === 0 && !haveAllFailed;
    if (parks) {
      assert.equal(await cluster.settle(ask()), "parked");
      await retry();
    }
    assert.equal(await cluster.settle(ask()), "closed");
    assert.deepEqual(succeeded, [...new Set(succeeded)]);
  });
});
