/**
 * Connections between a Rookery node and a BEAM node, started by either side, and what each node reports about the other.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Beam, cookie } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { type Host, segment } from "../support/netns.ts";
import { NodeProcess } from "../support/node_process.ts";
import { inSoak, takingTurns } from "../support/soak.ts";
import { LibclusterPeer } from "./libcluster_peer.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip", "erl", "elixir", "epmd");

const libcluster = fileURLToPath(
  new URL("../support/beam/libcluster.exs", import.meta.url),
);

/** The gate has one of the two directions of a heartbeat. */
const inTurn = takingTurns("interop beam connect", 2);

Deno.test(
  inTurn({
    name:
      "a libcluster node connects to a Rookery node when it receives its heartbeat",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using beam = await Beam.start(lan.host(1));
    await using node = startProgram(lan.host(0), ["--announce"]);
    await node.waitFor("distribution_listening");
    // With a TTL of 0, its own heartbeats don't leave its host.
    await startLibcluster(beam, "multicast_ttl: 0");
    await beam.until("Node.list()", `[:"rookery@10.77.0.1"]`);
    const { hidden } = await node.waitFor("node_up", { node: beam.node });
    assert.equal(hidden, false);
    assert.equal(await beam.eval(`Node.ping(:"rookery@10.77.0.1")`), ":pong");
  },
);

Deno.test(
  inTurn({
    name:
      "a Rookery node connects to a BEAM node when it receives its heartbeat",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using beam = await Beam.start(lan.host(1));
    await using node = startProgram(lan.host(0), []);
    await node.waitFor("distribution_listening");
    // Sends the BEAM node's heartbeat. The BEAM node itself connects to no other node.
    await using voice = await LibclusterPeer.start(lan.host(1), [
      ...["--node", beam.node, "--group", "233.252.1.32", "--silent"],
    ]);
    await voice.announce();
    await node.waitFor("connect_node_ok", { node: beam.node });
    await beam.until("Node.list()", `[:"rookery@10.77.0.1"]`);
  },
);

// In the gate, "two nodes that connect to each other at the same time" has this race, without the heartbeats.
Deno.test(
  inSoak({
    name:
      "nodes that discover each other at the same time keep one connection, and calls work",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using beam = await Beam.start(lan.host(1));
    await using node = startProgram(lan.host(0), ["--announce"]);
    await startLibcluster(beam, "");
    await node.waitFor("node_up", { node: beam.node });
    await beam.until("Node.list()", `[:"rookery@10.77.0.1"]`);
    assert.equal(await beam.eval(`Node.ping(:"rookery@10.77.0.1")`), ":pong");
    assert.equal(await beam.eval("length(Node.list(:connected))"), "1");
  },
);

// In the gate, dns_test.ts connects to a BEAM node with --connect.
Deno.test(
  inSoak({
    name: "--connect connects to a BEAM node and reports it",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using beam = await Beam.start(lan.host(1));
    await using node = startProgram(lan.host(0), [
      ...["--no-gossip", "--connect", beam.node],
    ]);
    await node.waitFor("connect_node_ok", { node: beam.node });
    await beam.until("Node.list()", `[:"rookery@10.77.0.1"]`);
  },
);

// In the gate, sim/distribution_formation_test.ts has a configured node that stops and returns.
Deno.test(
  inSoak({
    name: "a configured node is connected again whenever it returns",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const beamNode = `beam@${lan.host(1).address}`;
    await using rookery = await PlainNode.start(lan.host(0), {
      distribution: { connect: [beamNode] },
    });
    await rookery.waitFor("connect_node_error", { node: beamNode });
    for (let round = 0; round < 2; round++) {
      await using beam = await Beam.start(lan.host(1));
      await rookery.waitFor("node_up", { node: beam.node });
      await beam.until("Node.list()", `[:"${rookery.node}"]`);
      await beam.kill();
      await rookery.waitFor("node_down", { node: beam.node });
    }
  },
);

for (const connect_all of someOf("connect_all", [true, false])) {
  Deno.test({
    name:
      `both sides can connect and disconnect repeatedly, and both report it, with connect_all ${connect_all}`,
    ignore,
  }, async () => {
    await using lan = await segment(2);
    await using beam = await Beam.start(lan.host(1));
    await using rookery = await PlainNode.start(lan.host(0), {
      distribution: { connect_all },
    });
    const [beamNode, nodeAtom] = [beam.node, `:"${rookery.node}"`];
    await beam.inbox("watch");
    await beam.evalIn("watch", ":net_kernel.monitor_nodes(true)");
    for (let round = 0; round < 5; round++) {
      assert.equal(await beam.eval(`Node.connect(${nodeAtom})`), "true");
      await rookery.waitFor("node_up", { node: beamNode });
      await beam.nextMessage("watch", /^\{:nodeup, /);
      assert.equal(await beam.eval(`Node.disconnect(${nodeAtom})`), "true");
      await rookery.waitFor("node_down", { node: beamNode });
      await beam.nextMessage("watch", /^\{:nodedown, /);

      await rookery.run(({ node }, name) => node.connect(name), beamNode);
      await rookery.waitFor("node_up", { node: beamNode });
      await beam.nextMessage("watch", /^\{:nodeup, /);
      assert.equal(
        await rookery.run(({ node }, name) => node.disconnect(name), beamNode),
        true,
      );
      await rookery.waitFor("node_down", { node: beamNode });
      await beam.nextMessage("watch", /^\{:nodedown, /);
    }
    // With `connect_all`, Rookery asks the BEAM node for its peers, and the BEAM node reconnects if its answer is late.
    if (!connect_all) {
      assert.equal(await beam.eval("Node.list(:connected)"), "[]");
    }
  });
}

Deno.test({
  name: "two nodes that connect to each other at the same time both succeed",
  ignore,
}, async () => {
  await using lan = await segment(2);
  // The greater name decides which attempt wins, so test one smaller and one greater.
  await using low = await Beam.start(lan.host(1), { name: "a" });
  await using high = await Beam.start(lan.host(1), { name: "z" });
  await using rookery = await PlainNode.start(lan.host(0), { name: "m" });
  const nodeAtom = `:"${rookery.node}"`;
  for (let round = 0; round < 10; round++) {
    for (const beam of [low, high]) {
      const [isConnected] = await Promise.all([
        beam.eval(`Node.connect(${nodeAtom})`),
        rookery.run(({ node }, name) => node.connect(name), beam.node),
      ]);
      assert.equal(isConnected, "true");
      assert.equal(await beam.eval(`Node.ping(${nodeAtom})`), ":pong");
      await beam.eval(`Node.disconnect(${nodeAtom})`);
      await rookery.waitFor("node_down", { node: beam.node });
    }
  }
});

Deno.test({
  name:
    "nodes with different cookies can't connect in either direction, and other connections stay",
  ignore,
}, async () => {
  await using lan = await segment(3);
  await using wrong = await Beam.start(lan.host(1), { cookie: "stale" });
  await using right = await Beam.start(lan.host(2), { name: "right" });
  await using rookery = await PlainNode.start(lan.host(0));
  assert.equal(await wrong.eval(`Node.connect(:"${rookery.node}")`), "false");
  await rookery.waitFor("connections_refused");
  await assert.rejects(
    rookery.run(({ node }, name) => node.connect(name), wrong.node),
    /the cookies differ/,
  );
  const { detail } = await rookery.waitFor("connect_node_error", {
    node: wrong.node,
  });
  assert.equal(detail, "wrong_cookie");
  assert.equal(await wrong.eval("Node.list(:connected)"), "[]");
  assert.equal(await right.eval(`Node.connect(:"${rookery.node}")`), "true");
  assert.deepEqual(
    await rookery.run(({ node }) => node.nodes().map(({ node }) => node)),
    [right.node],
  );
  assertNoCrash(rookery);
});

// In the gate, sim/distribution_formation_test.ts has a hidden node.
Deno.test(
  inSoak({
    name: "a hidden node can be connected, and each side reports it as hidden",
    ignore,
  }),
  async () => {
    await using lan = await segment(3);
    await using beam = await Beam.start(lan.host(1));
    await using shy = await Beam.start(lan.host(2), {
      name: "shy",
      erl: "-hidden",
    });
    await using rookery = await PlainNode.start(lan.host(0), {
      distribution: { hidden: true },
    });
    await using open = await PlainNode.start(lan.host(0), { name: "open" });
    assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");
    assert.equal(
      await beam.eval("{Node.list(), Node.list(:hidden)}"),
      `{[], [:"${rookery.node}"]}`,
    );
    assert.equal(await shy.eval(`Node.connect(:"${open.node}")`), "true");
    assert.deepEqual(
      await open.waitFor("node_up", { node: shy.node }).then(({ hidden }) =>
        hidden
      ),
      true,
    );
  },
);

/** Starts the `rookery` command. */
function startProgram(host: Host, args: readonly string[]): NodeProcess {
  return NodeProcess.start(host, [
    ...["--name", `rookery@${host.address}`, "--cookie", cookie],
    "--no-dist-tls",
    ...args,
  ]);
}

/** Starts the replacement for libcluster on a BEAM node. */
async function startLibcluster(beam: Beam, config: string): Promise<void> {
  await beam.eval(`
    Code.require_file(${JSON.stringify(libcluster)})
    topologies = [gossip: [strategy: Cluster.Strategy.Gossip, config: [${config}]]]
    spawn(fn ->
      {:ok, _} = Supervisor.start_link([{Cluster.Supervisor, [topologies, [name: Gossip]]}], strategy: :one_for_one)
      Process.sleep(:infinity)
    end)`);
}

function assertNoCrash(rookery: PlainNode): void {
  const types = new Set(["actor_crashed", "supervisor_gave_up"]);
  assert.deepEqual(
    rookery.events.filter(({ type }) => types.has(`${type}`)),
    [],
  );
}
