import assert from "node:assert/strict";
import {
  connectOverlay,
  type NodeEvent,
  type OverlaySettings,
  startNode,
} from "../../mod.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

const symmetric_key = "32 random characters, not a word";
const multicast = { multicast: { ip: "239.255.1.1" } };

function unicast(n: number) {
  return { ip: `10.0.0.${n}`, racks: { default: ["10.0.0.1"] } };
}

/** Returns the events of the node. */
async function start(
  sim: Simulation,
  n: number,
  more: Partial<OverlaySettings>,
) {
  const office = { port: 6666, symmetric_key, ...more },
    events: NodeEvent[] = [];
  await sim.settle(
    startNode(
      { topologies: {}, overlays: { office } },
      sim.host(`10.0.0.${n}`),
      (event) => events.push(event),
    ),
  );
  return events;
}

function join(sim: Simulation, member_name: string) {
  const settings = { port: 6667, member_name, secret: "own", symmetric_key };
  return sim.settle(connectOverlay(settings, sim.host("10.0.0.1")));
}

function count(events: NodeEvent[], wanted: NodeEvent["type"]) {
  return events.filter(({ type }) => type === wanted).length;
}

scenario(
  "all nodes of a unicast overlay meet, and none is suspected",
  async (seed) => {
    const sim = simulation({ seed }), size = isFullRun ? 100 : 20, nodes = [];
    for (let n = 1; n <= size; n++) {
      nodes.push(await start(sim, n, unicast(n)));
      await sim.advanceAsync(sim.random.next() * 100);
    }
    await sim.advanceAsync(90_000);
    assert.equal(count(nodes.flat(), "member_quarantine"), 0);
    assert.equal(count(nodes.flat(), "member_in"), size * (size - 1));
    assert.equal(count(nodes.flat(), "overlay_warning"), 0);
  },
  { count: 2 },
);

Deno.test("a client lists all clients of its host, and forgets those that leave", async () => {
  for (const [size, forgottenMs] of [[4, 2_000], [25, 24_000]] as const) {
    const sim = simulation({ seed: 1 }), clients = [];
    await start(sim, 1, { ...multicast, member_name: "node" });
    const names = Array.from({ length: size }, (_, n) => `printer${n}`);
    for (const name of names) clients.push(await join(sim, name));
    await sim.advanceAsync(10_000);
    const last = clients.at(-1)!;
    assert.deepEqual(new Set(last.members()), new Set(["node", ...names]));
    await sim.settle(clients[0]!.close());
    for (let ms = 0; ms < forgottenMs; ms += 2_000) {
      await sim.advanceAsync(2_000);
      assert(names.slice(1).every((name) => last.members().includes(name)));
    }
    assert.equal(last.members()[0], "node");
    assert(!last.members().includes("printer0"));
  }
});

/** Both numbers need several acks of the smaller size. */
const clientCount = isFullRun ? 150 : 60;

Deno.test(`a client lists ${clientCount} clients within 400 ms each, or at once with larger acks`, async () => {
  const cases = [[1_024, clientCount * 400], [16_384, 6_000]] as const;
  for (const [local_ack_bytes_max, withinMs] of cases) {
    const sim = simulation({ seed: 1 }), clients = [];
    await start(sim, 1, { ...multicast, local_ack_bytes_max });
    for (let n = 0; n < clientCount; n++) {
      const settings = { port: 6667, symmetric_key };
      clients.push(
        await sim.settle(connectOverlay(settings, sim.host("10.0.0.1"))),
      );
    }
    await sim.advanceAsync(withinMs);
    for (let round = 0; round < (isFullRun ? 30 : 15); round++) {
      const sizes: number[] = clients.map((client) => client.members().length);
      assert.deepEqual(new Set(sizes), new Set([clientCount + 1]));
      await sim.advanceAsync(2_000);
    }
  }
});

Deno.test("two nodes with one member name cause one warning on each node that notices", async () => {
  const cases = [[() => multicast, [1, 1, 1]], [unicast, [1, 0, 0]]] as const;
  for (const [settingsOf, expected] of cases) {
    const sim = simulation({ seed: 1 });
    const nodes = [await start(sim, 1, settingsOf(1))];
    for (const n of [2, 3]) {
      await sim.advanceAsync(300);
      nodes.push(await start(sim, n, { ...settingsOf(n), member_name: "pi" }));
    }
    await sim.advanceAsync(30_000);
    assert.deepEqual(nodes.map((it) => count(it, "overlay_warning")), expected);
    assert.match(
      JSON.stringify(nodes[0]),
      /10\.0\.0\.[23]:6666 both use the name pi/,
    );
  }
});

Deno.test("a node whose datagrams come from two addresses is no clone", async () => {
  const sim = simulation({ seed: 1 });
  const events = await start(sim, 1, multicast);
  await start(sim, 2, multicast);
  for (let n = 0; n < 8; n++) {
    await sim.advanceAsync(3_000);
    sim.network.changeAddress(`10.0.0.${2 + n % 2}`, `10.0.0.${3 - n % 2}`);
  }
  assert.equal(count(events, "overlay_warning"), 0);
});

Deno.test("two clients with one name cause a warning, and a node that moves causes none", async () => {
  const sim = simulation({ seed: 1 });
  const events = await start(sim, 1, multicast);
  await start(sim, 2, multicast);
  for (let n = 2; n < 8; n++) {
    await sim.advanceAsync(5_000);
    sim.network.changeAddress(`10.0.0.${n}`, `10.0.0.${n + 1}`);
  }
  assert.equal(count(events, "overlay_warning"), 0);
  await join(sim, "printer");
  await join(sim, "printer");
  await sim.advanceAsync(10_000);
  assert.equal(count(events, "overlay_warning"), 1);
});
