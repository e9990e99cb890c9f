import assert from "node:assert/strict";
import { createMachine } from "xstate";
import {
  asChild,
  asSupervisor,
} from "../../../src/inspector/watch/supervision.ts";
import { lifecycle } from "../../../src/otp/mod.ts";
import { start } from "../../node/nodes.ts";

const shaky = createMachine({
  on: {
    fail: {
      actions: () => {
        throw new Error("boom");
      },
    },
  },
});

const intensity = { restarts: 2, withinMs: 10_000 };

for (
  const [strategy, names] of [
    ["one_for_one", ""],
    ["rest_for_one", "c"],
    ["one_for_all", "ac"],
  ] as const
) {
  for (
    const [budget, own] of Object.entries({
      shared: {},
      own: { intensity },
      exhausted: { intensity: { ...intensity, restarts: 0 } },
    })
  ) {
    Deno.test(`${strategy}, ${budget} budget: a restart lists and counts the siblings that restart too`, async () => {
      const { node, sim } = await start({ topologies: {} });
      const reports: unknown[] = [];
      node.events.listen((event) => {
        if (event.type === "actor_restarted") {
          reports.push([event.actor, event.siblings]);
        }
      });
      const desk = node.supervisor("desk", { strategy });
      for (const name of "abc") desk.spawn(name, shaky, own);
      desk.spawn("d", shaky, { restart: "temporary" });
      node.actor("b").send({ type: "fail" });
      await sim.advanceAsync(3_000);
      const siblings = [...names].map((name) => `actors/desk/${name}`);
      assert.deepEqual(reports, [[
        "actors/desk/b",
        names ? siblings : undefined,
      ]]);
      for (const name of "acd") {
        assert.deepEqual(
          lifecycle(node.root).troubleOf(`actors/desk/${name}`),
          { restarts: Number(names.includes(name)) },
        );
      }
      await node.stop();
    });
  }
}

Deno.test("a restart is missing from its budget until its window has passed", async () => {
  const { node, sim } = await start({ topologies: {} });
  const at = (path: string) => node.root.system.get(path),
    strategy = "one_for_all";
  node.supervisor("desk", { strategy, intensity }).spawn("till", shaky).send({
    type: "fail",
  });
  node.spawn("oven", shaky, { intensity }).send({ type: "fail" });
  for (const left of [1, 2]) {
    await sim.advanceAsync(10_000);
    const budget = { ...intensity, left };
    assert.deepEqual(asSupervisor(at("actors/desk")), {
      strategy,
      sharedBudget: budget,
    });
    assert.deepEqual(asChild(at("actors/oven")), { ownBudget: budget });
  }
  assert.deepEqual(asSupervisor(at("actors")), { strategy: "one_for_one" });
  assert.deepEqual(asChild(at("actors/desk/till")), {});
  await node.stop();
});
