import { assertEquals } from "@std/assert";
import { afterEach, beforeEach, describe, it } from "@std/testing/bdd";
import { type Node, type NodeEvent, startNode } from "rookery";
import { type Simulation, simulation } from "rookery/sim";

describe("multicast discovery", () => {
  let sim: Simulation, nodes: Node[];

  beforeEach(() => {
    sim = simulation({ seed: 1 });
    nodes = [];
  });

  afterEach(async () => {
    await sim.settle(Promise.all(nodes.map((node) => node.stop())));
    assertEquals(sim.network.openSockets(), []);
  });

  /** Returns a list that gets the node's events about peers. */
  async function start(name: string, secret: string): Promise<string[]> {
    const seen: string[] = [];
    const note = (event: NodeEvent): void => {
      if (event.type === "peer_alive" || event.type === "peer_silent") {
        seen.push(`${event.type} ${event.node}`);
      }
    };
    const settings = {
      name,
      topologies: { gossip: { secret, announce: true } },
    };
    nodes.push(
      await sim.settle(
        startNode(settings, sim.host(name.split("@")[1]!), note),
      ),
    );
    return seen;
  }

  it("finds the nodes with the same secret, and no others", async () => {
    const a = await start("a@10.0.0.1", "ours");
    const b = await start("b@10.0.0.2", "ours");
    const stranger = await start("c@10.0.0.3", "theirs");
    await sim.advanceAsync(10_000);
    assertEquals(a, ["peer_alive b@10.0.0.2"]);
    assertEquals(b, ["peer_alive a@10.0.0.1"]);
    assertEquals(stranger, []);
  });

  it("misses a peer in a network partition, and finds it again", async () => {
    const a = await start("a@10.0.0.1", "ours");
    await start("b@10.0.0.2", "ours");
    await sim.advanceAsync(10_000);
    sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
    await sim.advanceAsync(30_000);
    sim.network.heal();
    await sim.advanceAsync(10_000);
    assertEquals(
      a,
      ["alive", "silent", "alive"].map((state) => `peer_${state} b@10.0.0.2`),
    );
  });
});
