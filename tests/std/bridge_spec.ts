import { assertEquals } from "@std/assert";
import { afterEach, beforeEach, describe, it } from "@std/testing/bdd";
import { assertSpyCalls, type Spy, spy } from "@std/testing/mock";
import {
  connectOverlay,
  type Node,
  type OverlayClient,
  startNode,
} from "rookery";
import { type Simulation, simulation } from "rookery/sim";

const symmetric_key = "32 random characters, not a word";
const town = {
  port: 6666,
  symmetric_key,
  multicast: { ip: "239.255.1.1", local_port: 6667 },
};
const hello = [{ id: 1, type: "string", value: "hello" }] as const;

/** Returns a spy that is called with each event, until the subscription ends. */
function spyOn(subscription: AsyncIterable<unknown>): Spy {
  const received = spy();
  void Array.fromAsync(subscription, received);
  return received;
}

describe("the bridge", () => {
  let sim: Simulation, near: Node, far: Node, client: OverlayClient;

  beforeEach(async () => {
    sim = simulation({ seed: 1 });
    const settings = { topologies: {}, overlays: { town } };
    near = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
    far = await sim.settle(startNode(settings, sim.host("10.0.0.2")));
    client = await sim.settle(connectOverlay(
      { port: 6667, member_name: "ada", secret: "hers", symmetric_key },
      sim.host("10.0.0.1"),
    ));
  });

  afterEach(async () => {
    await sim.settle(Promise.all([client.close(), near.stop(), far.stop()]));
  });

  it("takes a client's event to another node, once", async () => {
    const received = spyOn(far.overlays.subscribe("town", ["chat"]));
    await sim.advanceAsync(10_000);
    client.publish("chat", hello);
    await sim.advanceAsync(10_000);
    assertSpyCalls(received, 1);
    assertEquals(received.calls[0]!.args[0].fields, hello);
  });

  it("brings a client only the events to which it has subscribed", async () => {
    const received = spyOn(client.subscribe(["chat"]));
    await sim.advanceAsync(10_000);
    far.overlays.publish("town", "weather", []);
    far.overlays.publish("town", "chat", hello);
    await sim.advanceAsync(10_000);
    assertSpyCalls(received, 1);
    assertEquals(received.calls[0]!.args[0].fields, hello);
  });
});
