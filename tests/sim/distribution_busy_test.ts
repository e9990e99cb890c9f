/**
 * A busy node isn't taken for dead, and doesn't take others for dead.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import type { DistributionSettings } from "../../src/protocol/distribution/settings.ts";
import { simulation } from "../../src/sim/mod.ts";
import { configuredOnly, connecting } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";
import { slowHost } from "../support/slow_host.ts";

/** The node `n0`, whose actor `worker` computes for each event as long as the event says, and nodes that call it. */
async function workerAnd(
  seed: number,
  callers: readonly Partial<DistributionSettings>[],
  own: Partial<DistributionSettings> = {},
) {
  const sim = simulation({ seed });
  const slow = slowHost(sim, "10.0.0.1");
  const handled: unknown[] = [];
  const downs: string[] = [], dropped: number[] = [];
  const nodes = await sim.settle(Promise.all(
    [own, ...callers].map((settings, index) => {
      const address = `10.0.0.${index + 1}`;
      return startNode(
        {
          ...configuredOnly(settings),
          name: `n${index}@${address}`,
          drain_ms: 0,
        },
        index === 0 ? slow.world : sim.host(address),
        (event) => {
          if (event.type === "message_dropped") dropped.push(event.count ?? 1);
          if (event.type !== "node_down") return;
          downs.push(`n${index} lost ${event.node} after ${handled.length}`);
        },
      );
    }),
  ));
  const [busy, ...others] = nodes as [Node, Node, ...Node[]];
  busy.spawn(
    "worker",
    // deno-lint-ignore no-explicit-any -- any event
    fromTransition((_, event: any) => {
      if (event.type === "count") return event.reply(handled.length);
      slow.compute(event.ms);
      handled.push(event.id);
    }, undefined),
  );
  for (const node of others) await sim.settle(node.connect(busy.name));
  await sim.advanceAsync(1_000 + sim.random.next() * 1_000);
  return {
    sim,
    slow,
    busy,
    others,
    handled,
    downs,
    dropped,
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(nodes.map((node) => node.stop())));
      sim.advance(5_000);
      assert.equal(sim.clock.timersWaiting, 0, "timers were left behind");
    },
  };
}

const count = (length: number) => Array.from({ length }, (_, index) => index);

for (const [events, ms] of [[800, 10], [40, 1_000]] as const) {
  scenario(
    `a node that works off ${events} events of ${ms} ms stays connected, and keeps their order`,
    async (seed) => {
      await using pair = await workerAnd(seed, [{}]);
      const worker = pair.others[0].actor("worker");
      for (const id of count(events)) {
        assert.ok(worker.send({ type: "work", ms, id }));
      }
      const asked = worker.ask({ type: "count" }, { timeoutMs: 50_000 });
      await pair.sim.advanceAsync(0);
      pair.sim.advance(events * ms);
      assert.equal(await pair.sim.settle(asked), events);
      assert.deepEqual(pair.handled, count(events));
      assert.deepEqual(pair.downs, []);
    },
    { count: 4 },
  );
}

// A confirmation would reset the connection of a script that has exited, and lose the rest of its burst.
for (const [afterMs, isConfirmed] of [[700, false], [1_500, true]] as const) {
  Deno.test(`a node that works off a burst has ${isConfirmed ? "" : "not "}confirmed its start after ${afterMs} ms`, async () => {
    await using pair = await workerAnd(1, [{}]);
    const { sim, busy, others: [sender], dropped } = pair;
    for (const id of count(200)) {
      sender.actor("worker").send({ type: "work", ms: 10, id });
    }
    await sim.advanceAsync(afterMs);
    await sim.settle(sender.disconnect(busy.name));
    await sim.advanceAsync(2_000);
    const unconfirmed = dropped.reduce((sum, each) => sum + each);
    assert.equal(unconfirmed < 200, isConfirmed);
  });
}

Deno.test("connections share the limit of a turn, and none waits for the backlog of another", async () => {
  await using all = await workerAnd(1, count(9).map(() => ({})));
  const [light, ...heavy] = all.others;
  for (const node of heavy) {
    const worker = node.actor("worker");
    for (const id of count(10)) worker.send({ type: "work", ms: 300, id });
  }
  await all.sim.advanceAsync(3_000);
  let lateMsMax = 0;
  const { clock } = all.slow.world;
  for (const delayMs of count(100).map((step) => step * 100)) {
    const dueMs = clock.nowMs() + delayMs;
    const fire = () => lateMsMax = Math.max(lateMsMax, clock.nowMs() - dueMs);
    clock.setTimeout(fire, delayMs);
  }
  const before = all.handled.length;
  const then = await all.sim.settle(
    light.actor("worker").ask({ type: "count" }),
  );
  assert.ok(Number(then) <= before + heavy.length + 2, `${before}, ${then}`);
  await all.sim.advanceAsync(30_000);
  assert.equal(all.handled.length, 80);
  assert.ok(lateMsMax <= 601, `a timer was ${lateMsMax} ms late`);
  assert.deepEqual(all.downs, []);
});

Deno.test("`send` returns false while the receiver is behind, and nothing that it accepted is lost", async () => {
  await using pair = await workerAnd(1, [{}]);
  const worker = pair.others[0].actor("worker");
  const event = { type: "work", ms: 100, text: "x".repeat(50_000) };
  // A little faster than the network alone would object to, and ten times as fast as the actor.
  let sent = 0;
  while (worker.send({ ...event, id: sent++ })) {
    assert.ok(sent < 300, "the sender saw no pressure");
    await pair.sim.advanceAsync(10);
  }
  await pair.sim.advanceAsync(sent * event.ms);
  assert.deepEqual(pair.handled, count(sent));
  assert.ok(worker.send({ ...event, id: sent }));
  assert.deepEqual(pair.downs, []);
});

Deno.test("the events of a node that has stopped are handled before it counts as down", async () => {
  await using pair = await workerAnd(1, [{}]);
  const [sender] = pair.others;
  const worker = sender.actor("worker");
  for (const id of count(600)) worker.send({ type: "work", ms: 10, id });
  await pair.sim.advanceAsync(100);
  await pair.sim.settle(sender.stop());
  await pair.sim.advanceAsync(7_000);
  assert.deepEqual(pair.downs, [`n0 lost ${sender.name} after 600`]);
});

Deno.test("a node that stops drops its backlog, and leaves no timer", async () => {
  await using pair = await workerAnd(1, [{}]);
  const worker = pair.others[0].actor("worker");
  for (const id of count(600)) worker.send({ type: "work", ms: 10, id });
  await pair.sim.advanceAsync(500);
  await pair.sim.settle(pair.busy.stop());
  const before = pair.handled.length;
  await pair.sim.advanceAsync(7_000);
  assert.ok(before < 100);
  assert.equal(pair.handled.length, before);
});

scenario(
  "a node that is stalled again and again doesn't take its peer for dead",
  async (seed) => {
    await using pair = await workerAnd(seed, [{ down_after_ms: 60_000 }]);
    for (const _ of count(20)) {
      const ms = 2_000 + pair.sim.random.next() * 4_000;
      pair.slow.compute(ms);
      pair.sim.advance(ms + pair.sim.random.next() * 1_500);
    }
    assert.deepEqual(pair.downs, []);
  },
);

scenario(
  "each node applies its own limit for silence, and idle nodes with different ones stay connected",
  async (seed) => {
    const limits = [2_000, 3_500, 10_000];
    await using all = await workerAnd(
      seed,
      limits.map((down_after_ms) => ({ down_after_ms })),
      { down_after_ms: 600_000 },
    );
    all.sim.advance(30_000);
    assert.deepEqual(all.downs, []);
    all.sim.network.partition([["10.0.0.1"]]);
    const atMs = all.sim.clock.nowMs();
    for (const [index, limitMs] of limits.entries()) {
      all.sim.runUntil(() => all.downs.length > index, 30_000);
      assert.match(all.downs[index]!, new RegExp(`^n${index + 1} lost`));
      const afterMs = all.sim.clock.nowMs() - atMs;
      assert.ok(Math.abs(afterMs - limitMs) <= 1_500, `${afterMs} ms`);
    }
  },
);

scenario(
  "an EPMD that needs seconds to answer is waited for",
  async (seed) => {
    const sim = simulation({ seed });
    const slow = slowHost(sim, "10.0.0.1");
    const settings = (name: string) => ({ ...configuredOnly(), name });
    const [busy, other] = await sim.settle(Promise.all([
      startNode(settings("a@10.0.0.1"), slow.world),
      startNode(settings("b@10.0.0.2"), sim.host("10.0.0.2")),
    ]));
    slow.compute(5_000);
    await sim.settle(other.connect(busy.name));
    assert.deepEqual(other.nodes().map((it) => it.node), [busy.name]);
    await sim.settle(Promise.all([busy.stop(), other.stop()]));
  },
  { count: 1 },
);

Deno.test("a node that stalls during its handshake doesn't blame the cookie or TLS", async () => {
  for (const stallMs of [8_000, 0]) {
    const sim = simulation({
      seed: 1,
      conditions: { delayMsMin: 10, delayMsMax: 10 },
    });
    const slow = slowHost(sim, "10.0.0.1");
    const settings = (name: string, cookie: string) => ({
      ...configuredOnly({ cookie, erl_epmd_port: 9_100 }),
      name,
      warnings: false,
    });
    const [busy, other] = await sim.settle(Promise.all([
      startNode(settings("a@10.0.0.1", "monster"), slow.world),
      startNode(
        settings("b@10.0.0.2", stallMs ? "monster" : "other"),
        sim.host("10.0.0.2"),
      ),
    ]));
    const reason = busy.connect(other.name).catch((error) => error.reason);
    // The name is on its way.
    await sim.advanceAsync(25);
    slow.compute(stallMs);
    assert.equal(
      await sim.settle(reason),
      stallMs ? "timed_out" : "wrong_cookie",
    );
    await sim.settle(Promise.all([busy.stop(), other.stop()]));
  }
});

scenario(
  "overloaded hosts form a mesh, and lose no connection",
  async (seed) => {
    const sim = simulation({ seed });
    const troubles: NodeEvent[] = [];
    // An idle mesh of 12 nodes takes nearly all of each host's time.
    const hosts = count(3).map((host) =>
      slowHost(sim, `10.0.0.${host + 1}`, 22)
    );
    const nodes = await sim.settle(
      Promise.all(
        count(12).map((index) =>
          startNode(
            { ...connecting(), name: `n${index}@10.0.0.${index % 3 + 1}` },
            hosts[index % 3]!.world,
            (event) => {
              if (/^(node_down|connect_node_error)$/.test(event.type)) {
                troubles
                  .push(event);
              }
            },
          )
        ),
      ),
    );
    const isMesh = () => nodes.every((node) => node.nodes().length === 11);
    assert.ok(sim.runUntil(isMesh, 60_000));
    sim.advance(10_000);
    assert.deepEqual(troubles, []);
    await sim.settle(Promise.all(nodes.map((node) => node.stop())));
  },
  { count: 4 },
);
