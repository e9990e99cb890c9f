/**
 * With a name, a subnet or `all` as their interface, nodes are connected within 12 s of the last change to the network, and
 * then become ready. Without one, they open no new network.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type NodeEvent,
  type NodeSettings,
  startNode,
  waitForNodes,
} from "../../mod.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import type { World } from "../../src/ports/world.ts";
import { decodeHeartbeat } from "../../src/wire/libcluster/heartbeat.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

const distribution = { cookie: "32 other random characters" };
const promisedMs = 12_000;

function on(multicast_if: string): NodeSettings {
  return { name: "shop", topologies: { lan: { multicast_if } } };
}

async function start(sim: Simulation, n: number, settings: NodeSettings = {}) {
  const address = `10.0.0.${n}`, events: NodeEvent[] = [];
  const node = await sim.settle(
    startNode(
      { distribution, ...settings },
      sim.host(address),
      (event) => events.push(event),
    ),
  );
  const warnings = () =>
    events.flatMap((it) =>
      it.type === "distribution_warning" ? [it.reason] : []
    );
  return { node, events, warnings, host: sim.network.host(address) };
}

async function pair(settings: (n: number) => NodeSettings = () => ({})) {
  const sim = simulation({ seed: 1 });
  const a = await start(sim, 1, settings(1)),
    b = await start(sim, 2, settings(2));
  await sim.advanceAsync(6_000);
  return { sim, a, b };
}

scenario("nodes are connected within 12 s of the last change", async (seed) => {
  const sim = simulation({ seed }), { network } = sim;
  const below = (limit: number) => Math.floor(sim.random.next() * limit);
  const boxes: Awaited<ReturnType<typeof start>>[] = [];
  for (const n of [1, 2, 3]) {
    if (below(3) === 0) network.host(`10.0.0.${n}`).setInterface("deleted");
    boxes.push(
      await start(sim, n, on(["all", "eth0", "10.0.0.0/24"][below(3)]!)),
    );
  }
  // Few addresses, so that hosts get those in the names of others.
  const free = ["10.0.0.4", "10.0.0.5"];
  for (let round = 0; round < 3; round++) {
    for (let step = 0; step < 4; step++) {
      const { host } = boxes[below(3)]!, change = below(5);
      if (change === 0) host.setInterface("deleted");
      else if (change === 1) host.setInterface("down");
      else if (change === 2) network.partition([[host.address]]);
      else {
        free.push(host.address);
        network.changeAddress(host.address, free.shift()!);
        // The new network may have a time server.
        if (seed % 2 === 0) sim.host(host.address).clock.aheadMs -= 3_600_000;
      }
      await sim.advanceAsync(below(below(4) === 0 ? 40_000 : 3_000));
    }
    network.heal();
    for (const { host } of boxes) host.setInterface("up");
    await sim.advanceAsync(promisedMs);
    assert.deepEqual(boxes.map(({ node }) => node.nodes().length), [2, 2, 2]);
    await sim.advanceAsync(10_000);
    assert.deepEqual(boxes.flatMap(({ node }) => node.health().blockers), []);
  }
  assert(boxes.every(({ warnings }) => !warnings().includes("duplicate_name")));
}, { count: isFullRun ? 48 : 16 });

Deno.test("a late node opens its ports only on an interface that its settings choose", async () => {
  const cases = [
    [{}, false],
    [on("10.0.0.1"), false],
    [on("10.7.0.0/24"), false],
    [on("eth1"), false],
    [on("eth0"), true],
  ] as const;
  for (const [settings, opens] of cases) {
    const sim = simulation({ seed: 1 });
    sim.network.host("10.0.0.1").setInterface("deleted");
    const { node, host, warnings } = await start(sim, 1, settings);
    const isOpen = () =>
      host.openSockets.some(({ address, port }) =>
        address === "0.0.0.0" && port === 4369
      );
    assert(!isOpen());
    host.setInterface("up");
    await sim.advanceAsync(30_000);
    assert.deepEqual([isOpen(), node.health().isReady], [opens, opens]);
    assert.deepEqual(warnings(), opens ? ["late_address"] : []);
  }
});

Deno.test("nodes with new addresses rejoin with a warning, unless they may dial only names", async () => {
  const allow = { hosts: ["10.0.0.1", "10.0.0.2"] };
  const cases: [(n: number) => NodeSettings, boolean][] = [
    [() => ({}), true],
    [(n) => ({ name: `shop@10.0.0.${n}` }), false],
    [() => ({ distribution: { ...distribution, allow } }), false],
  ];
  for (const [settings, rejoins] of cases) {
    const { sim, a, b } = await pair(settings);
    for (const n of [1, 2]) {
      sim.network.changeAddress(`10.0.0.${n}`, `10.0.0.5${n}`);
    }
    await sim.advanceAsync(20_000);
    assert.equal(a.node.nodes().length, Number(rejoins));
    assert.equal(a.node.health().isReady, rejoins);
    assert.deepEqual(
      [...a.warnings(), ...b.warnings()],
      rejoins ? ["other_address"] : [],
    );
  }
});

Deno.test("a node that fell silent is dialled without heartbeats", async () => {
  const { sim, a, b } = await pair();
  sim.network.partition([["10.0.0.1"]]);
  for (const { node } of [a, b]) {
    await sim.settle(node.topologies.remove("gossip"));
  }
  await sim.advanceAsync(200_000);
  assert.equal(a.node.nodes().length, 0);
  sim.network.heal();
  await sim.advanceAsync(6_000);
  assert.equal(a.node.nodes().length, 1);
  assert.equal(
    a.events.filter(({ type }) => type === "connect_node_error").length,
    1,
  );
});

Deno.test("a goodbye makes a peer silent at once, and ends no connection", async () => {
  const { sim, a, b } = await pair();
  const listener = await start(sim, 3, { distribution: undefined });
  await sim.advanceAsync(6_000);
  await sim.settle(b.node.topologies.remove("gossip"));
  await sim.advanceAsync(100);
  assert.equal(a.node.peers()[0]!.state, "silent");
  assert.equal(a.node.nodes().length, 1);
  await sim.settle(a.node.stop());
  await sim.advanceAsync(100);
  assert.deepEqual(listener.node.peers().map(({ state }) => state), [
    "silent",
    "silent",
  ]);
});

Deno.test("clones warn of their name once", async () => {
  const { a, b } = await pair(() => ({ name: "shop@localhost" }));
  assert.deepEqual(
    [...a.warnings(), ...b.warnings()],
    ["duplicate_name", "duplicate_name"],
  );
});

Deno.test("a lone node warns of nothing, but its wait names the setting", async () => {
  const sim = simulation({ seed: 1 });
  const { node, warnings } = await start(sim, 1);
  await assert.rejects(
    sim.settle(waitForNodes(node, 2, { timeoutMs: 30_000 })),
    /found 1\. .*set multicast_if/,
  );
  assert.deepEqual(warnings(), []);
});

Deno.test("the system's own advice for a refused socket reaches the user", async () => {
  const sim = simulation({ seed: 1 }), world = sim.host("10.0.0.1");
  sim.network.host("10.0.0.1").setInterface("down");
  const open: World["udp"]["open"] = (options, handlers) =>
    world.udp.open(options, {
      ...handlers,
      failed: (failure) => handlers.failed({ ...failure, advice: "Allow it" }),
    });
  let printed = "";
  const warn = (line: string) => printed += `${line}\n`;
  const bus = {
    port: 6666,
    symmetric_key: "correct horse",
    multicast: { ip: "239.1.2.3" },
  };
  await sim.settle(
    startNode({ overlays: { bus } }, { ...world, udp: { open }, warn }),
  );
  await sim.advanceAsync(3_000);
  assert.match(printed, /topology gossip.*Allow it/);
  assert.match(printed, /overlay bus.*Allow it/);
});

Deno.test("a simulated host can't take an address that is in use", () => {
  const { network } = simulation({ seed: 1 });
  for (const address of ["10.0.0.1", "10.0.0.2"]) network.host(address);
  assert.throws(() => network.changeAddress("10.0.0.1", "10.0.0.2"), /in use/);
  assert.throws(() => network.changeAddress("10.0.0.3", "10.0.0.4"), /no host/);
});

Deno.test("a simulated world moves with its host, and leaves the address to a new one", () => {
  const { network, host } = simulation({ seed: 1 });
  const moved = host("10.0.0.1");
  network.changeAddress("10.0.0.1", "10.0.0.2");
  assert(host("10.0.0.2") === moved);
  assert(host("10.0.0.1").udp !== moved.udp);
  assert.notDeepEqual(host("10.0.0.1").random.bytes(8), moved.random.bytes(8));
});

Deno.test("a late node names the entry that `allow` needs, and joins with it", async () => {
  const sim = simulation({ seed: 1 });
  const allow = { hosts: ["10.0.0.*", "127.*"] };
  const settings = { ...on("eth0"), distribution: { ...distribution, allow } };
  await start(sim, 1, settings);
  sim.network.host("10.0.0.2").setInterface("deleted");
  const { node, host, events } = await start(sim, 2, settings);
  host.setInterface("up");
  await sim.advanceAsync(promisedMs);
  assert.match(JSON.stringify(events), /distribution\.allow .* 127\.\*/);
  assert.equal(node.nodes().length, 1);
});

Deno.test("a node's first heartbeat goes to all groups, and its repeats alternate between them", async () => {
  const even = [0, 500, 1_000, 1_500], odd = [0, 250, 750, 1_250, 1_750];
  const all = [0, 250, 500, 750, 1_000, 1_250, 1_500, 1_750];
  for (const expected of [[all], [even, odd], [even, odd, even]]) {
    const sim = simulation({ seed: 1 });
    const multicast_addr = expected.map((_, n) => `239.255.1.${n + 1}`);
    const sentAtMs = expected.map((): number[] => []);
    sim.network.watch(({ what, to, bytes }) => {
      if (what !== "sent" || !decodeHeartbeat(bytes).ok) return;
      sentAtMs[multicast_addr.indexOf(to.address)]!.push(sim.clock.nowMs());
    });
    await start(sim, 1, { topologies: { lan: { multicast_addr } } });
    await sim.advanceAsync(8_000);
    const sent = sentAtMs.map((times) =>
      times.map((atMs) => Math.round(atMs - sentAtMs[0]![0]!))
    );
    const later = sent[0]!.filter((atMs) => atMs >= 2_000);
    assert(later.length > 0);
    assert.deepEqual(sent, expected.map((first) => [...first, ...later]));
  }
});
