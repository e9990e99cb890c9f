import { reconfigurationOf } from "../support/reconfiguration.ts";
import { seedOf, tries } from "../support/sim_scenario.ts";
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type Node,
  type NodeEvent,
  type OverlaySettings,
  startNode,
} from "../../mod.ts";
import { changedKeys } from "../../src/protocol/settings/changes.ts";
import {
  type Configuration,
  type ConfigurationFile,
  nodeSettingsOf,
} from "../../src/protocol/settings/configuration.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import {
  Reconfiguration,
  type ReconfigurationResult,
} from "../../src/http/reconfiguration.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { configurationFiles, hostAddress } from "../support/configurations.ts";
import { HttpPorts } from "../support/http_ports.ts";
import { settled } from "../support/settled.ts";

const key = "correct horse";

/** The first port that a simulated host assigns by itself. */
const dynamicPortsFrom = 49_152;

/** A simulated node that was started with a settings file. */
interface Following extends AsyncDisposable {
  readonly sim: Simulation;
  readonly ports: HttpPorts;
  readonly node: Node;
  readonly events: readonly NodeEvent[];
  readonly reconfiguration: Reconfiguration;
  /** Applies another file, and advances time until that is done. */
  apply(file: ConfigurationFile | string): Promise<ReconfigurationResult>;
}

function configurationOf(file: ConfigurationFile): Configuration {
  const read = readConfiguration(JSON.stringify(file));
  assert(read.ok, JSON.stringify(read));
  return read.value.configuration;
}

async function following(file: ConfigurationFile): Promise<Following> {
  const sim = simulation({ seed: 3 });
  const ports = new HttpPorts();
  const configuration = configurationOf({ name: `a@${hostAddress}`, ...file });
  const events: NodeEvent[] = [];
  const node = await settled(
    sim,
    startNode(
      nodeSettingsOf(configuration),
      { ...sim.host(hostAddress), http: ports },
      (event) => events.push(event),
    ),
  );
  const reconfiguration = reconfigurationOf(node, configuration);
  return {
    sim,
    ports,
    node,
    events,
    reconfiguration,
    async apply(next) {
      const text = typeof next === "string"
        ? next
        : JSON.stringify({ name: `a@${hostAddress}`, ...next });
      const result = await settled(sim, reconfiguration.reconfigure(text));
      // Reconnecting to EPMD takes a moment.
      await sim.advanceAsync(100);
      return result;
    },
    async [Symbol.asyncDispose]() {
      await node.stop();
      assert.deepEqual(sim.network.openSockets(), [], "sockets left open");
      sim.advance(1_000);
      assert.equal(sim.clock.timersWaiting, 0, "timers left behind");
    },
  };
}

/** The settings and sockets of a node. */
function viewOf(
  { node, sim, ports }: Following,
  { overlays }: ConfigurationFile,
) {
  const { topologies } = node;
  return {
    topologies: Object.fromEntries(
      topologies.names().toSorted().map((name) => [
        name,
        topologies.settings(name),
      ]),
    ),
    overlays: Object.fromEntries(
      node.overlays.names().toSorted().map((name) => {
        const { member_name, ...rest } = node.overlays.settings(name);
        // A generated name stays the same when the settings change.
        const given = overlays?.[name]?.member_name;
        return [name, given === undefined ? rest : { member_name, ...rest }];
      }),
    ),
    http: ports.open(),
    sockets: sim.network.openSockets()
      // Connection attempts come and go on dynamic ports.
      .filter(({ port }) => port < dynamicPortsFrom)
      .map(({ address, port }) => `${address}:${port}`).toSorted(),
  };
}

function messagesOf(result: ReconfigurationResult): readonly string[] {
  assert(!result.ok, "the file was accepted");
  return result.problems.map(({ line, column, message }) =>
    `${line}:${column} ${message}`
  );
}

function office(more: object = {}) {
  return {
    port: 6_666,
    symmetric_key: key,
    multicast: { ip: "239.1.2.3" },
    ...more,
  };
}

Deno.test("applying a changed file gives the same result as starting with it", async () => {
  await fc.assert(
    fc.property(
      configurationFiles,
      configurationFiles,
      async (one, other) => {
        await using changed = await following(one);
        await using fresh = await following(other);
        const result = await changed.apply(other);
        assert(result.ok, JSON.stringify(result));
        const [seen, wanted] = [changed, fresh].map((each) =>
          viewOf(each, other)
        );
        assert.deepEqual(changedKeys(seen!, wanted!), []);
        assert.deepEqual(
          changedKeys(
            { ...changed.reconfiguration.configuration },
            { ...configurationOf(other) },
          ),
          [],
        );
        // Nothing is left to change.
        const again = await changed.apply(other);
        assert(again.ok && again.changes.size === 0);
      },
    ),
    { numRuns: tries(30), seed: seedOf("differences") },
  );
});

Deno.test("a refused file changes nothing, whether a setting or the system refuses it", async () => {
  await fc.assert(
    fc.property(
      configurationFiles,
      configurationFiles,
      async (one, other) => {
        await using place = await following(one);
        const before = viewOf(place, one);
        const wrong = { ...other, nmae: 1 };
        assert(!(await place.apply(wrong)).ok);
        assert(!(await place.apply({ ...other, name: "b@host" })).ok);
        // The last overlay finds its port in use, after all other changes.
        const overlays = {
          ...other.overlays,
          last: office({ port: 9_998, multicast: { ip: "239.1.2.3" } }),
        };
        const theirs = place.sim.host(hostAddress).udp.open(
          {
            address: "127.0.0.1",
            port: 9_999,
            shared: false,
            broadcast: false,
            receiveBytesMax: 100,
          },
          { bound() {}, datagram() {}, failed() {} },
        );
        const [problem] = messagesOf(await place.apply({ ...other, overlays }));
        assert.match(problem!, /port 9999 is already in use/);
        theirs.close();
        // The same with the ports of the distribution and the HTTP server, which change after the overlays.
        const tcp = place.sim.host(hostAddress).tcp.listen(
          { address: "0.0.0.0", port: 9_998 },
          { listening() {}, accepted: () => undefined, failed() {} },
        );
        const { distribution } = other;
        const [second] = messagesOf(
          await place.apply({
            ...other,
            distribution: { ...distribution!, port: 9_998 },
          }),
        );
        assert.match(
          second!,
          /Cannot listen for nodes: port 9998 is already in use/,
        );
        tcp.close();
        place.ports.take("127.0.0.1:9997");
        const http = { address: "127.0.0.1", port: 9_997 };
        const [third] = messagesOf(await place.apply({ ...other, http }));
        assert.match(third!, /Cannot serve HTTP: port 9997 is already in use/);
        place.ports.release("127.0.0.1:9997");
        await place.sim.advanceAsync(1_000);
        assert.deepEqual(changedKeys(before, viewOf(place, one)), []);
      },
    ),
    { numRuns: tries(15), seed: seedOf("refusals") },
  );
});

Deno.test("a refusal has line and column, and reveals no secret", async () => {
  await using place = await following({ overlays: { office: office() } });
  const text = `{
  "name": "a@${hostAddress}",
  // the group
  "overlays": {
    "office": {"port": 6666, "symmetric_key": "${key}", "multicast": {"ip": "10.0.0.1"}}
  }
}`;
  const [problem, ...others] = messagesOf(await place.apply(text));
  assert.match(problem!, /^5:78 overlays\.office\.multicast\.ip: given "10/);
  assert.deepEqual(others, []);
  assert.doesNotMatch(problem!, /horse/);
  const [unfinished] = messagesOf(await place.apply(text.slice(0, -4)));
  assert.match(unfinished!, /^6:\d+ invalid JSON/);
});

Deno.test("a setting that needs a restart is reported, and nothing changes", async () => {
  await using place = await following({});
  const [problem] = messagesOf(
    await place.apply({ distribution: { cookie: "x" }, topologies: {} }),
  );
  assert.match(
    problem!,
    /distribution: a change needs a restart of the node, because it determines/,
  );
  assert.deepEqual(place.node.topologies.names(), ["gossip"]);
});

Deno.test("a new overlay can use the port of one that the file no longer has", async () => {
  await using place = await following({ overlays: { a: office() } });
  const result = await place.apply({
    overlays: { b: office({ multicast: { ip: "239.1.2.9" } }) },
  });
  assert(result.ok, JSON.stringify(result));
  assert.deepEqual(
    [...result.changes],
    [["overlays.a", "stop"], ["overlays.b", "start"]],
  );
  assert.deepEqual(place.node.overlays.names(), ["b"]);
});

Deno.test("overlays that swap ports are refused and stay as they are", async () => {
  const at = (port: number, local_port: number) =>
    office({ port, multicast: { ip: "239.1.2.3", local_port } });
  const before = { overlays: { a: at(6_000, 7_000), b: at(6_001, 7_001) } };
  await using place = await following(before);
  const seen = viewOf(place, before);
  const [problem] = messagesOf(
    await place.apply({
      overlays: { a: at(6_000, 7_001), b: at(6_001, 7_000) },
    }),
  );
  assert.match(problem!, /port 7001 is already in use/);
  assert.deepEqual(changedKeys(seen, viewOf(place, before)), []);
});

Deno.test("an overlay that was added at run time stays until the file takes it over", async () => {
  await using place = await following({});
  const { sim, node } = place;
  await settled(sim, node.overlays.add("mine", office()));
  assert((await place.apply({ topologies: {} })).ok);
  assert.deepEqual(node.overlays.names(), ["mine"]);
  const before = node.overlays.settings("mine");
  assert.deepEqual(
    await place.apply({ topologies: {}, overlays: { mine: office() } }),
    { ok: true, changes: new Map() },
  );
  assert.equal(node.overlays.settings("mine"), before);
  assert((await place.apply({})).ok);
  assert.deepEqual(node.overlays.names(), []);
});

Deno.test("changed entries apply whatever happened to them at run time", async () => {
  await using place = await following({ overlays: { gone: office() } });
  const { sim, node } = place;
  await settled(sim, node.overlays.remove("gone"));
  await settled(sim, node.overlays.add("mine", office()));
  await settled(sim, node.overlays.add("short", { symmetric_key: key }));
  await settled(sim, node.topologies.add("lan", { port: 5_000 }));
  const file = {
    topologies: { lan: { port: 5_001 } },
    overlays: {
      gone: office({ max_quarantined: 77 }),
      mine: office({ port: 7_000 }),
      short: { symmetric_key: key } as OverlaySettings,
    },
  };
  const result = await place.apply(file);
  assert(result.ok, JSON.stringify(result));
  await using fresh = await following(file);
  assert.deepEqual(viewOf(place, file), viewOf(fresh, file));
});

Deno.test("a refused file keeps settings from run time, and stops no overlay that it omits", async () => {
  const file = { overlays: { one: office(), other: office({ port: 7_000 }) } };
  await using place = await following(file);
  const { sim, node, events } = place;
  await settled(
    sim,
    node.overlays.reconfigure("one", office({ max_quarantined: 77 })),
  );
  const refusing = new Reconfiguration(node, configurationOf(file), {
    logging: () => {},
    http: () => Promise.reject(new Error("no such port")),
  });
  const text = JSON.stringify({
    overlays: { one: office({ max_quarantined: 88 }) },
  });
  const result = await settled(sim, refusing.reconfigure(text));
  assert.deepEqual(messagesOf(result), ["1:1 no such port"]);
  assert.equal(node.overlays.settings("one").max_quarantined, 77);
  assert(!events.some(({ type }) => type === "overlay_stopped"));
});

Deno.test("log and HTTP settings go to their handlers", async () => {
  const taken: unknown[] = [];
  await using place = await following({});
  const { node } = place;
  const configuration = configurationOf({ http: { port: 8_080 } });
  const both = new Reconfiguration(node, configuration, {
    logging: (settings) => taken.push(settings?.level),
    http: ({ http }) => {
      taken.push(http?.port);
      return http?.port === 1
        ? Promise.reject(new Error("no such port"))
        : Promise.resolve();
    },
  });
  const file = (port: number, level: string) =>
    JSON.stringify({
      http: { port },
      logging: { level },
    });

  assert((await both.reconfigure(file(8_081, "debug"))).ok);
  assert.deepEqual(taken.splice(0), [8_081, "debug"]);
  const [problem] = messagesOf(await both.reconfigure(file(1, "error")));
  assert.match(problem!, /no such port$/);
  assert.deepEqual(taken, [1]);
  assert.equal(both.configuration.http?.port, 8_081);
});

Deno.test("a file changes an overlay that has only a key, and gives it a port", async () => {
  const town = { symmetric_key: key } as OverlaySettings;
  await using running = await following({ overlays: { town } });
  const shown = () => running.node.overlays.settings("town");
  const { member_name } = shown();
  await running.apply({ overlays: { town: { ...town, quarantine_after: 9 } } });
  assert.deepEqual(
    [shown().quarantine_after, shown().member_name, shown().cipher],
    [9, member_name, "aes-256-gcm"],
  );
  const place = { port: 7000, multicast: { ip: "239.1.1.1" } };
  await running.apply({ overlays: { town: { ...town, ...place } } });
  assert.equal(shown().port, 7000);
});
