import { assertEquals } from "@std/assert";
import { afterEach, beforeEach, describe, it } from "@std/testing/bdd";
import { assertSpyCalls, type Spy, spy } from "@std/testing/mock";
import { defineOverlay, type Node, startNode } from "rookery";
import { type Simulation, simulation } from "rookery/sim";

const town = defineOverlay<{ type: "hello"; from: string }>("town");
const symmetric_key = "32 random characters, not a word";
const settings = {
  topologies: {},
  overlays: { town: { symmetric_key, seeds: "web" } },
  warnings: false,
};

describe("an overlay with seeds", () => {
  let sim: Simulation, a: Node, b: Node, received: Spy;

  beforeEach(() => {
    sim = simulation({ seed: 1 });
    received = spy();
  });

  afterEach(async () => {
    await sim.settle(Promise.all([a.stop(), b.stop()]));
    assertEquals(sim.network.openSockets(), []);
  });

  async function start(): Promise<void> {
    a = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
    b = await sim.settle(startNode(settings, sim.host("10.0.0.2")));
    town.via(b).on("hello", ({ from }) => received(from));
    await sim.advanceAsync(10_000);
  }

  async function greet(from: string): Promise<void> {
    town.via(a).publish({ type: "hello", from });
    await sim.advanceAsync(1_000);
  }

  it("delivers events between the nodes that a DNS name lists", async () => {
    sim.network.setName("web", ["10.0.0.1", "10.0.0.2"]);
    await start();
    await greet("ada");
    assertEquals(received.calls.map(({ args }) => args), [["ada"]]);
  });

  it("finds a node that the name lists only later", async () => {
    await start();
    await greet("ada");
    assertSpyCalls(received, 0);

    sim.network.setName("web", ["10.0.0.2"]);
    await sim.advanceAsync(30_000);
    await greet("grace");
    assertEquals(received.calls.map(({ args }) => args), [["grace"]]);
  });
});
