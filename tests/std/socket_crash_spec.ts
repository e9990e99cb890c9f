import { assertEquals } from "@std/assert";
import { afterEach, beforeEach, describe, it } from "@std/testing/bdd";
import { spy } from "@std/testing/mock";
import { defineOverlay, type Node, type NodeEvent, startNode } from "rookery";
import { type Simulation, simulation } from "rookery/sim";

const town = defineOverlay<{ type: "count"; n: number }>("town");
const settings = {
  topologies: {},
  overlays: { town: { symmetric_key: "32 random characters, not a word" } },
  warnings: false,
};

describe("a crashed multicast socket", () => {
  let sim: Simulation, near: Node, far: Node, events: NodeEvent[];

  beforeEach(async () => {
    sim = simulation({ seed: 1 });
    events = [];
    near = await sim.settle(
      startNode(settings, sim.host("10.0.0.1"), (event) => events.push(event)),
    );
    far = await sim.settle(startNode(settings, sim.host("10.0.0.2")));
    await sim.advanceAsync(10_000);
    events.length = 0;
  });

  afterEach(async () => {
    await sim.settle(Promise.all([near.stop(), far.stop()]));
    assertEquals(sim.network.openSockets(), []);
  });

  function crash(): void {
    const { port } = near.overlays.settings("town");
    assertEquals(sim.network.host("10.0.0.1").breakSockets(port), 1);
  }

  it("restarts with its owner, while the bridge keeps running", async () => {
    crash();
    await sim.advanceAsync(1_000);
    const crashes = events.filter((event) => event.type === "actor_crashed");
    const binds = events.filter((event) =>
      event.type === "overlay_socket_bound"
    );
    assertEquals(crashes.map(({ actor }) => actor), [
      "overlays/town/multicast/socket/udp",
      "overlays/town/multicast/socket",
      "overlays/town/multicast",
    ]);
    assertEquals(binds.map(({ socket }) => socket), ["multicast"]);
  });

  it("loses no event, and repeats none", async () => {
    const received = spy();
    town.via(near).on("count", ({ n }) => received(n));
    await sim.advanceAsync(1_000);
    for (const n of [1, 2, 3]) {
      town.via(far).publish({ type: "count", n });
      if (n === 2) crash();
      await sim.advanceAsync(1_000);
    }
    assertEquals(received.calls.map(({ args }) => args), [[1], [2], [3]]);
  });
});
