/**
 * Keep-alives between nodes with different tick times.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Beam } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { inSoak } from "../support/soak.ts";
import { assertNoCrash, connectedPair, spawnCounter } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

/** Longer than the silence after which a node is down: a tick time and a quarter. */
const quietMs = 12_000;

Deno.test({
  name:
    "a Rookery node with net_ticktime 60 stays connected to a BEAM node with net_ticktime 8",
  ignore,
}, async () => {
  await using pair = await connectedPair({ erl: "-kernel net_ticktime 8" });
  const { beam, rookery, nodeAtom } = pair;
  await beam.inbox("watch");
  await beam.evalIn("watch", ":net_kernel.monitor_nodes(true)");
  // Only ticks are sent, so the test has to wait.
  await beam.eval(`Process.sleep(${quietMs})`, 2 * quietMs);
  assert.deepEqual(beam.messages("watch"), []);
  assert.equal(await beam.eval("Node.list()"), `[${nodeAtom}]`);
  assertNoCrash(rookery);
});

// In the gate, beam_links_test.ts loses a silent BEAM node after the tick time, and connects again.
Deno.test(
  inSoak({
    name:
      "a BEAM node that hangs is disconnected after the tick time, and can reconnect",
    ignore,
  }),
  async () => {
    await using pair = await connectedPair(
      { erl: "-kernel net_ticktime 4" },
      // Otherwise the node asks for further nodes, and with a late answer the BEAM node connects again by itself.
      { distribution: { net_ticktime: 4, connect_all: false } },
    );
    const { beam, rookery, nodeAtom } = pair;
    beam.process.kill("SIGSTOP");
    const { reason } = await rookery.waitFor("node_down", { node: beam.node });
    assert.equal(reason, "net_tick_timeout");
    beam.process.kill("SIGCONT");
    await beam.until("Node.list()", "[]");
    assert.equal(await beam.eval(`Node.connect(${nodeAtom})`), "true");
    await rookery.waitFor("node_up", { node: beam.node });
  },
);

// In the gate, sim/distribution_trouble_test.ts replaces the connection of a node that returns.
Deno.test(
  inSoak({
    name:
      "a restarted BEAM node replaces its old connection before that times out",
    ignore,
  }),
  async () => {
    await using pair = await connectedPair();
    const { beam, rookery, nodeAtom, lan } = pair;
    await spawnCounter(rookery);
    // The Rookery node doesn't notice the end of the connection.
    await lan.host(1).ip("route", "add", "blackhole", lan.host(0).address);
    await beam.kill();
    await using back = await Beam.start(lan.host(1));
    await lan.host(1).ip("route", "delete", "blackhole", lan.host(0).address);
    assert.equal(await back.eval(`Node.connect(${nodeAtom})`), "true");
    assert.equal(
      await back.eval(`GenServer.call({:counter, ${nodeAtom}}, {:add, 2})`),
      "2",
    );
    await rookery.waitFor("node_down", { node: back.node });
    await rookery.waitFor("node_up", { node: back.node });
    assertNoCrash(rookery);
  },
);
