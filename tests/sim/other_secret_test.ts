/**
 * Nodes whose topologies have different secrets. A node that is alone because of that says so, and others keep quiet.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type NodeEvent, type NodeSettings, startNode } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { eventsOf } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const withSecret = (secret?: string): NodeSettings => ({
  topologies: { office: secret === undefined ? {} : { secret } },
  distribution: { cookie: "monster" },
});

/** Starts the nodes a second apart, and counts the warnings of each in two minutes. */
async function warningsOf(
  seed: number,
  all: readonly NodeSettings[],
): Promise<number[]> {
  const sim = simulation({ seed }), members = [];
  for (const [index, settings] of all.entries()) {
    const events: NodeEvent[] = [];
    const node = await sim.settle(
      startNode(settings, sim.host(`10.0.0.${index + 1}`)),
    );
    node.events.subscribe((event) => void events.push(event));
    members.push({ node, events });
    await sim.advanceAsync(1_000);
  }
  await sim.advanceAsync(120_000);
  for (const { node } of members) await sim.settle(node.stop());
  return members.map((member) =>
    eventsOf(member, "distribution_warning")
      .filter(({ reason }) => reason === "other_secret").length
  );
}

scenario(
  "both nodes warn once if their secrets differ, or if one has none",
  async (seed) => {
    for (const other of ["tea\n", undefined]) {
      const nodes = [withSecret("tea"), withSecret(other)];
      assert.deepEqual(await warningsOf(seed, nodes), [1, 1]);
    }
  },
);

scenario(
  "nodes that have found their cluster, or look for none, don't warn of a neighbour",
  async (seed) => {
    const nodes = [...["tea", "milk", "tea"].map(withSecret), {}];
    assert.deepEqual(await warningsOf(seed, nodes), [0, 1, 0, 0]);
  },
);

for (const secret of ["tea", undefined]) {
  Deno.test(`AuthenticatedGossip is named, with the secret ${secret}`, async () => {
    const sim = simulation({ seed: 1 }), events: NodeEvent[] = [];
    const node = await sim.settle(
      startNode(withSecret(secret), sim.host("10.0.0.1")),
    );
    node.events.subscribe((event) => void events.push(event));
    const elixir = sim.host("10.0.0.2").udp.open(
      {
        address: "0.0.0.0",
        port: 0,
        shared: false,
        broadcast: false,
        receiveBytesMax: 1_500,
      },
      { bound() {}, datagram() {}, failed() {} },
    );
    // The second length is also that of an envelope.
    for (const length of [55, 64, 55, 64]) {
      await sim.advanceAsync(5_000);
      const heartbeat = new TextEncoder().encode(
        "LCAG\x01".padEnd(length, "x"),
      );
      elixir.send(heartbeat, { address: "233.252.1.32", port: 45_892 });
    }
    await sim.advanceAsync(5_000);
    await sim.settle(node.stop());
    const warnings = eventsOf({ events }, "distribution_warning");
    assert.deepEqual(warnings.map(({ reason }) => reason), [
      "authenticated_gossip",
    ]);
    assert.match(
      warnings[0]!.message,
      /AuthenticatedGossip.* distribution.connect/,
    );
  });
}
