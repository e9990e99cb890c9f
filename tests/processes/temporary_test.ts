/**
 * A temporary actor never starts again with its supervisor, even if that is restarted in the middle of its own step.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { createMachine, fromTransition } from "xstate";

const cutter = fromTransition((): null => assert.fail("stuck"), null);

for (
  const strategy of ["one_for_one", "rest_for_one", "one_for_all"] as const
) {
  Deno.test(`under ${strategy}, a temporary actor starts once, although a listener restarts its supervisor`, async () => {
    for (const trigger of ["actor_crashed", "actor_restarted"]) {
      for (const target of ["actors/station", "actors"]) {
        for (const order of [["job", "cutter"], ["cutter", "job"]]) {
          const sim = simulation({ seed: 1 });
          const settings = { topologies: {}, warnings: false };
          const node = await sim.settle(
            startNode(settings, sim.host("10.0.0.1")),
          );
          const station = node.supervisor("station", { strategy });
          let starts = 0, restarts = 0;
          const job = createMachine({ entry: () => void starts++ });
          for (const name of order) {
            if (name === "cutter") station.spawn(name, cutter);
            else station.spawn(name, job, { restart: "temporary" });
          }
          node.events.subscribe(({ type }) => {
            if (type === trigger && restarts++ === 0) node.restart(target);
          });
          node.actor("cutter").send({ type: "cut" });
          await sim.advanceAsync(3_000);
          const example = `${trigger}, ${target}, ${order}`;
          assert.ok(restarts > 0, example);
          assert.equal(starts, 1, example);
          // Its name is free.
          station.spawn("job", job);
          await sim.settle(node.stop());
        }
      }
    }
  });
}

Deno.test("a temporary actor without a supervisor of its own restarts by hand, alone or with `actors`", async () => {
  const sim = simulation({ seed: 1 });
  const settings = { topologies: {}, warnings: false };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  let starts = 0;
  const job = createMachine({ entry: () => void starts++ });
  node.spawn("job", job, { restart: "temporary" });

  for (const [restarts, path] of ["actors/job", "actors"].entries()) {
    node.restart(path);
    await sim.settle(node.actor("job").snapshot());
    assert.equal(starts, restarts + 2, path);
  }
  await sim.settle(node.stop());
});
