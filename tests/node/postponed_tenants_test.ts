// The rule: a postponed event runs in the `AsyncLocalStorage` of its sender, and never in that of the call whose step releases it. If its
// sender is on another node, or its actor has moved or restarted since, it runs in that of `startNode` or `host`.
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import assert from "node:assert/strict";
import { storedKinds, testKinds } from "../postpone/cluster.ts";
import { type Step, twoShops } from "../postpone/machines.ts";
import {
  cluster,
  hosted,
  moveOn,
  ofTimer,
  scene,
  stored,
} from "./tenant_scenes.ts";
import { asEach, type Stage } from "./tenant_stage.ts";
import { kinds, tenant } from "./tenants.ts";

const ofRelease = `guard, assign, action, async action, ${ofTimer}`;

/** Closes the actor, and lets each tenant send events that it postpones. */
async function postponeSome(stage: Stage, node: any): Promise<void> {
  await stage.ask(node, "dan", { type: "close" });
  for (
    const event of [{ type: "add" }, { type: "start", src: "work" }, {
      type: "later",
      ms: 100,
    }]
  ) {
    await asEach((by) => stage.actor(node).send({ ...event, by }));
  }
  await stage.wait(1_000);
  assert.ok(!stage.verdicts.has("action"));
}

scene(
  "a postponed event runs as its sender, and not as the tenant who releases it",
  kinds,
  { own: `${ofRelease}, caller` },
  async (stage) => {
    const node = await stage.ready();
    await postponeSome(stage, node);
    const asks = asEach((by) =>
      stage.actor(node).ask({ type: "add", by }).then(() =>
        stage.note("caller", by)
      )
    );
    await stage.wait(100);
    await stage.ask(node, "dan", { type: "open" });
    await stage.settle(asks);
    await stage.wait(1_000);
  },
);

scene(
  "a postponed event runs as its sender after another step has failed",
  stored,
  { own: ofRelease },
  async (stage) => {
    const node = await stage.ready();
    await postponeSome(stage, node);
    await assert.rejects(stage.ask(node, "dan", { type: "crashNow" }));
    await stage.ask(node, "dan", { type: "open" });
    await stage.wait(1_000);
  },
);

scene(
  "the listener for a postponed event that fails sees its sender",
  ["named", "keyed", "saved"],
  { own: "listener" },
  async (stage) => {
    const node = await stage.ready();
    node.events.subscribe(({ type }: any) =>
      type === "actor_crashed" && stage.note("listener", "ann")
    );
    await stage.ask(node, "dan", { type: "close" });
    tenant.run("ann", () => stage.actor(node).send({ type: "crash" }));
    await stage.wait(100);
    tenant.run("dan", () => stage.actor(node).send({ type: "open" }));
    await stage.wait(1_000);
  },
);

scene("a postponed event from another node sees the start", kinds, {
  start: ofRelease,
}, async (stage) => {
  const node = await stage.ready({}, cluster),
    other = await stage.start({ ...cluster, durable: undefined });
  await stage.settle(node.connect(other.name));
  await postponeSome(stage, other);
  await stage.ask(node, "dan", { type: "open" });
  await stage.wait(1_000);
});

scene("after a move, a postponed event sees the start", hosted, {
  start: ofRelease,
}, async (stage) => {
  const leaver = await stage.ready({}, { ...cluster, drain_ms: 300 });
  await postponeSome(stage, leaver);
  const node = await moveOn(stage, leaver);
  await stage.ask(node, "dan", { type: "open" });
  await stage.wait(1_000);
});

scene("after a restart, a postponed event sees the start", stored, {
  start: ofRelease,
}, async (stage) => {
  const first = await stage.ready({}, { drain_ms: 0 });
  await postponeSome(stage, first);
  await stage.settle(first.stop());
  await stage.ask(await stage.ready(), "dan", { type: "open" });
  await stage.wait(1_000);
});

testKinds(
  storedKinds,
  "the postponed events of two children keep their senders after another step has failed",
  async (cluster) => {
    const seen: string[] = [];
    const note = ({ event }: Step) =>
      seen.push(`${event.by} as ${tenant.getStore()}`);
    const actor = cluster.actorAt(await cluster.startHost(twoShops(note)));
    for (const [by, at] of [["ann", "b"], ["bob", "1"], ["cat", "b"]]) {
      tenant.run(by!, () => actor.send({ type: "buy", by, at }));
      await cluster.advance(50);
    }
    await assert.rejects(cluster.settle(actor.ask({ type: "crash" })));
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(50);
    assert.deepEqual(seen.sort(), ["ann as ann", "bob as bob", "cat as cat"]);
  },
);
