import assert from "node:assert/strict";
import * as fc from "fast-check";
import { heartbeatMsMax } from "../../actors/topology/beacon.ts";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import {
  checkConfiguration,
  type ConfigurationFile,
  nodeSettingsOf,
} from "../../src/protocol/settings/configuration.ts";
import { simulation } from "../../src/sim/mod.ts";
import {
  configurationFiles,
  gentleSettings,
  topologySettings,
  withoutUndefined,
} from "../support/configurations.ts";
import { reconfigurationOf } from "../support/reconfiguration.ts";
import { scenario, tries } from "../support/sim_scenario.ts";
import { HttpPorts } from "../support/http_ports.ts";

/** Settings files that are applied one after the other. */
/** An ordinary run has all files too, because the known seeds have failed with that many. */
const filesPerSeed = Deno.env.get("ROOKERY_SEEDS") ? tries(20) : 20;

const addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];

/** Events for a lost member or peer, even for a moment. */
const losses: ReadonlySet<string> = new Set([
  "member_quarantine",
  "member_unreachable",
  "member_drop",
  "member_out",
  "peer_silent",
  "peer_forgotten",
  "node_down",
]);

/** Files with one overlay and one topology in common, and others that are added and removed. */
const files = fc.record({
  file: configurationFiles,
  office: gentleSettings,
  multicast: fc.record({
    ip: fc.constantFrom("239.9.9.1", "239.9.9.2"),
    ttl: fc.integer({ min: 1, max: 9 }),
    local_port: fc.constantFrom(9_001, 9_002),
  }),
  symmetric_key: fc.constantFrom("horse", "battery"),
  everybody: topologySettings,
}).map(({ file, office, multicast, symmetric_key, everybody }) => ({
  ...file,
  topologies: {
    ...file.topologies,
    everybody: { ...everybody, announce: true },
  },
  overlays: {
    ...file.overlays,
    office: { ...office, port: 9_000, symmetric_key, multicast },
  },
}));

/** Whether HTTP works at the address and for the users in the file, and nowhere else. */
async function isServed(
  { http }: ConfigurationFile,
  node: Node,
  ports: HttpPorts,
): Promise<void> {
  const { address = "127.0.0.1", port = 8_080, tls, superuser } = http ?? {};
  const where = `${address}:${port}`;
  assert.deepEqual(ports.open(), http ? [`${where}${tls ? "s" : ""}`] : []);
  assert.equal(node.http === undefined, http === undefined);
  if (!http) return;
  // No wrong passwords: the node delays its answer to the sixth, and the simulated clock stands still here.
  const headers: HeadersInit = superuser
    ? { authorization: `Basic ${btoa(`root:${superuser.password}`)}` }
    : {};
  const url = `http://${http.hosts?.[0] ?? "127.0.0.1"}/v1/node`;
  const response = await ports.request(where, new Request(url, { headers }));
  await response.body?.cancel();
  const refusal = http.rest_user || http.read_token ? 401 : 412;
  assert.equal(response.status, superuser ? 200 : refusal);
}

function configurationOf(file: ConfigurationFile, address: string) {
  const text = JSON.stringify(
    withoutUndefined({ ...file, name: `n@${address}` }),
  )
    // Unicast overlays and some distributions bind the host's own address.
    .replaceAll('"ip":"10.0.0.1"', `"ip":"${address}"`)
    .replaceAll('"address":"10.0.0.1"', `"address":"${address}"`);
  const checked = checkConfiguration(JSON.parse(text));
  assert(checked.ok, JSON.stringify(checked));
  return { text, configuration: checked.value };
}

scenario(
  "a cluster applies a series of settings files without losing a member or peer",
  async (seed) => {
    const [first, ...others] = await fc.sample(files, {
      numRuns: filesPerSeed + 1,
      seed,
    });
    const sim = simulation({ seed });
    const losing: NodeEvent[] = [];
    const starting = addresses.map(async (address) => {
      const { configuration } = configurationOf(first!, address);
      const ports = new HttpPorts();
      const node = await startNode(
        nodeSettingsOf(configuration),
        { ...sim.host(address), http: ports },
        (event) => {
          const isOurs = event.type === "node_down" ||
            "overlay" in event && event.overlay === "office" ||
            "topology" in event && event.topology === "everybody";
          if (isOurs && losses.has(event.type)) losing.push(event);
        },
      );
      const reconfiguration = reconfigurationOf(node, configuration);
      return { node, ports, reconfiguration };
    });
    await sim.advanceAsync(10);
    const nodes = await Promise.all(starting);
    await sim.advanceAsync(15_000);
    let changes = 0;
    for (const file of others) {
      const applying = nodes.map(({ reconfiguration }, index) =>
        reconfiguration.reconfigure(
          configurationOf(file, addresses[index]!).text,
        )
      );
      await sim.advanceAsync(200);
      for (const result of await Promise.all(applying)) {
        assert(result.ok, JSON.stringify(result));
        changes += result.changes.size;
      }
      // The first heartbeat in a new group may leave before the other nodes have joined it.
      await sim.advanceAsync(heartbeatMsMax);
      assert.deepEqual(losing, []);
      for (const { node, ports } of nodes) {
        assert.equal(node.nodes().length, addresses.length - 1);
        await isServed(file, node, ports);
      }
    }
    assert(changes > 5 * filesPerSeed, `${changes} changes`);
    await sim.advanceAsync(15_000);
    for (const { node } of nodes) {
      const states = node.overlays.members("office").map(({ state }) => state);
      assert.deepEqual(states, ["reachable", "reachable"]);
      const peers = node.peers().filter(({ topology }) =>
        topology === "everybody"
      );
      assert.deepEqual(peers.map(({ state }) => state), ["alive", "alive"]);
    }
    assert.deepEqual(losing, []);
    for (const { node } of nodes) await node.stop();
    assert.deepEqual(sim.network.openSockets(), [], "sockets were left open");
  },
  { known: [2582033607, 3789784646] },
);
