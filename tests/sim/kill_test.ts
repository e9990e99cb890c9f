import assert from "node:assert/strict";
import { connectOverlay, defineOverlay, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise } from "xstate";
import { intercepted } from "../support/store_link.ts";

const A = "10.0.0.1", B = "10.0.0.2";

/** Each node has a ticker, endless durable jobs and saved flags. */
function cluster() {
  const sim = simulation({ seed: 1 }), shared = new MemoryStore();
  async function start(world = sim.host(A)) {
    const did = { ticks: 0, jobs: 0, storeCalls: 0 };
    const store = intercepted(shared, (call) => {
      did.storeCalls++;
      return call();
    });
    const node = await sim.settle(startNode(
      { distribution: { cookie: "test" }, durable: { store }, warnings: false },
      world,
    ));
    const tick = { target: "on", reenter: true, actions: () => did.ticks++ };
    node.spawn(
      "ticker",
      createMachine({
        initial: "on",
        states: { on: { after: { 500: tick } } },
      }),
    );
    const src = fromPromise(() => new Promise(() => did.jobs++));
    node.host("job", createMachine({ invoke: { src } }));
    const set = { actions: assign({ isSet: true }) };
    node.host("flag", createMachine({ on: { set } }), {
      store: { everyMs: 60_000 },
    });
    await sim.settle(node.actor("job", "1").create());
    return { node, did };
  }
  return { sim, start, kill: () => sim.network.host(A).kill() };
}

for (const address of [A, B]) {
  Deno.test(`a killed node does nothing more, and a new one at ${address} takes over`, async () => {
    const { sim, start, kill } = cluster(), world = sim.host(address);
    const victim = await start();
    await sim.advanceAsync(1_000);
    kill();
    const before = { ...victim.did };
    assert.equal(sim.clock.timersWaiting, 0);
    const next = await start(world);
    await sim.advanceAsync(10_000);
    assert.deepEqual([next.did.jobs, next.node.nodes()], [1, []]);
    assert.ok(next.did.ticks > 0);
    await victim.node.stop();
    assert.deepEqual(victim.did, before);
    await sim.settle(next.node.stop());
    assert.deepEqual(
      [sim.clock.timersWaiting, sim.network.openSockets()],
      [0, []],
    );
  });
}

Deno.test("calls through a killed node end, and change nothing in the store", async () => {
  const { sim, start, kill } = cluster(), { node, did } = await start();
  const call = (): Promise<void>[] =>
    [
      node.actor("job", "2").create(),
      node.actor("nobody").ask({ type: "set" }),
      node.actor("unhosted", "1").ask({ type: "set" }),
      node.actor("ticker").waitFor(() => false, { timeoutMs: 1_000 }),
    ].map((it) => assert.rejects(it, { name: "ActorError" }));
  const earlier = call();
  kill();
  const { ticks } = did;
  await sim.settle(Promise.all(earlier));
  await sim.settle(Promise.all([
    ...call(),
    assert.rejects(node.actor("flag", "1").ask({ type: "set" })),
    assert.rejects(node.actor("job", "3").enqueue({ type: "set" }), /killed/),
  ]));
  assert.equal((await sim.settle(node.list("job"))).actors.length, 1);
  assert.deepEqual([did.jobs, did.ticks], [1, ticks]);
  await node.stop();
  assert.equal(sim.clock.timersWaiting, 0);
});

Deno.test("a killed node makes no connection", async () => {
  const sim = simulation({ seed: 1 });
  const settings = {
    topologies: {},
    warnings: false,
    distribution: { cookie: "test" },
  };
  await using victim = await sim.settle(
    startNode({ ...settings, name: `a@${A}` }, sim.host(A)),
  );
  await using other = await sim.settle(
    startNode({ ...settings, name: `b@${B}` }, sim.host(B)),
  );
  sim.network.host(A).kill();
  victim.connect(other.name).catch(() => {});
  await sim.advanceAsync(1_000);
  assert.deepEqual(other.nodes(), []);
});

Deno.test("a kill ends a stop that is under way", async () => {
  const { sim, start, kill } = cluster(), { node } = await start();
  await sim.settle(node.actor("flag", "1").ask({ type: "set" }));
  const stopped = node.stop();
  await sim.advanceAsync(100);
  kill();
  await sim.clock.settle(stopped, 10);
});

Deno.test("a kill ends the timers that were due during a sleep", () => {
  const sim = simulation({ seed: 1 }), { clock } = sim.host(A);
  const fired: string[] = [];
  clock.setTimeout(() => fired.push("before"), 10);
  clock.sleep();
  sim.advance(20);
  sim.network.host(A).kill();
  clock.wake();
  clock.setTimeout(() => fired.push("after"), 10);
  sim.advance(20);
  assert.deepEqual(fired, ["after"]);
});

Deno.test("a killed node and its overlay client can be closed with unsent events", async () => {
  const sim = simulation({ seed: 1 }),
    symmetric_key = "test";
  const bus = { port: 6666, symmetric_key, multicast: { ip: "239.1.2.3" } };
  const node = await sim.settle(
    startNode(
      { topologies: {}, warnings: false, overlays: { bus } },
      sim.host(A),
    ),
  );
  const client = await sim.settle(
    connectOverlay({ port: 6667, symmetric_key }, sim.host(A)),
  );
  for (const member of [node, client]) {
    defineOverlay("bus").via(member).publish({ type: "last" });
  }
  sim.network.host(A).kill();
  await sim.settle(Promise.all([node.stop(), client.close()]));
  assert.deepEqual(sim.network.openSockets(), []);
});
