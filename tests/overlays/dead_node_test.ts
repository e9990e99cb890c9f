import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { fromOverlay, waitForNodes } from "../../mod.ts";
import { crash } from "../../src/otp/mod.ts";
import { Cloud, listen, publish, symmetric_key, town } from "./cloud.ts";

Deno.test("a node whose root has given up accepts no work, and leaves nothing waiting", async () => {
  const cloud = new Cloud(), { sim } = cloud;
  cloud.list(0);
  const other = await cloud.start(0);
  const node = await cloud.start(
    1,
    {},
    {},
    { distribution: { cookie: symmetric_key } },
  );
  const machine = createMachine({
    invoke: { src: fromOverlay(town, ["tick"]) },
  });
  const named = node.spawn("named", machine), ended: string[] = [];
  node.host("key", machine, { store: false, singleton: "main" });
  listen(other);
  town.via(node).on("tick", () => {}, {
    onComplete: () => ended.push("listener"),
  });
  await cloud.wait(6_000);
  sim.network.setConditions({ lossRate: 1 });
  publish(node);
  town.via(node).flush().then(() => ended.push("flush"));
  waitForNodes(node, 5).catch(() => ended.push("waitForNodes"));

  for (let n = 0; n < 200 && node.root.getSnapshot().status === "active"; n++) {
    const actor = node.root.system.get("overlays/town/subscriptions");
    if (actor) crash(actor, new Error("broken on purpose"));
    await cloud.wait(1);
  }
  await assert.rejects(node.closed, /gave up/);
  await cloud.wait(10);
  assert.deepEqual(ended.sort(), ["flush", "listener", "waitForNodes"]);
  assert.throws(() => publish(node), /node has stopped.*node\.closed/);
  assert.throws(() => listen(node), /node has stopped/);
  assert.throws(() => node.spawn("late", machine), /stopped/);
  await assert.rejects(node.overlays.add("late", { symmetric_key }), /stopped/);
  await assert.rejects(node.topologies.add("late", {}), /stopped/);
  await assert.rejects(sim.settle(named.ask({ type: "late" })));
  await assert.rejects(
    sim.settle(node.actor("key", "main").ask({ type: "late" })),
  );
  assert.doesNotMatch(cloud.warnings.join(), /was removed/);
  await cloud.stop(other);
  await cloud.wait(10);
  assert.deepEqual(
    [sim.network.openSockets(), sim.clock.timersWaiting],
    [[], 0],
  );
});
