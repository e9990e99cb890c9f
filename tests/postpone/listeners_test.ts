/** A listener gets each emitted event or a gap, and gets it before its node gets the actor's later answer. */
import assert from "node:assert/strict";
import { type Node, reply } from "rookery";
import { emit } from "xstate";
import { type Cluster, kinds, name, testKinds, upTo } from "./cluster.ts";
import { answer, change, machineOf, type Step } from "./machines.ts";

function listen(cluster: Cluster, node: Node) {
  const handle = cluster.kind === "named"
    ? node.actor(name)
    : node.actor(name, "1");
  const heard: unknown[] = [];
  const { unsubscribe } = handle.on(
    "line",
    ({ n }: { n?: number }) => heard.push(n),
    { onMissed: () => heard.push("gap") },
  );
  return { heard, unsubscribe };
}

const line = (n: number) => emit({ type: "line", n });
const keep = change(({ event }) => ({ caller: event.reply }));
const late = reply(
  (({ context }: Step) =>
    context.fails ? Promise.reject(new Error("failed")) : "done") as never,
  {
    to: (({ context }: Step) => context.caller) as never,
  },
);

const agent = machineOf({
  initial: "idle",
  on: {
    quick: { actions: [line(1), line(2), line(3), answer(() => "done")] },
    quiet: { actions: [line(1), line(2), line(3)] },
    slow: { target: ".first", actions: keep },
    fail: {
      target: ".first",
      actions: [keep, change(() => ({ fails: true }))],
    },
  },
  states: {
    idle: {},
    first: { entry: line(1), after: { 500: "second" } },
    second: { entry: line(2), after: { 1: "third" } },
    third: { entry: [line(3), late] },
  },
});

testKinds(
  kinds,
  "a listener has an actor's events when its node gets the later answer",
  async (cluster) => {
    const { host, caller } = await cluster.run(agent);
    cluster.sim.network.setConditions({ delayMsMin: 5, delayMsMax: 5 });
    for (const type of ["quick", "quiet", "slow", "fail"]) {
      for (const node of [caller, host]) {
        const { heard, unsubscribe } = listen(cluster, node);
        const startMs = cluster.sim.clock.nowMs();
        await cluster.outcomes([
          cluster.actorAt(node).ask({ type }).finally(unsubscribe),
        ]);
        assert.deepEqual(heard, [1, 2, 3], `${type} from ${node.name}`);
        assert.ok(cluster.sim.clock.nowMs() - startMs < 900);
      }
    }
  },
);

testKinds(
  kinds,
  "answers that wait for listeners keep their order, and go on when those leave",
  async (cluster) => {
    const { caller, actor } = await cluster.run(agent);
    cluster.sim.network.setConditions({ delayMsMin: 5, delayMsMax: 5 });
    const { heard } = listen(cluster, caller), answered: number[] = [];
    const leaving = listen(cluster, caller),
      startMs = cluster.sim.clock.nowMs();
    const asked = upTo(20).map(async (n) => {
      await actor.ask({ type: "quick" });
      leaving.unsubscribe();
      assert.ok(heard.length >= 3 * n);
      answered.push(n);
    });
    await cluster.settle(Promise.all(asked));
    assert.deepEqual(answered, upTo(20));
    assert.ok(cluster.sim.clock.nowMs() - startMs < 900);
  },
);

testKinds(
  ["durable"],
  "each of 2,000 listeners gets an event or a gap",
  async (cluster) => {
    const host = await cluster.startHost(agent);
    const listeners = upTo(2_000).map(() => listen(cluster, host));
    cluster.actorAt(host).send({ type: "quiet" });
    await cluster.advance(5_000);
    const told = new Set(listeners.map(({ heard }) => heard.join()));
    assert.deepEqual(told.difference(new Set(["1,2,3", "gap"])), new Set());
  },
);
