import assert from "node:assert/strict";
import { hasEvents } from "../../../actors/overlay/effects.ts";
import { type Inspected, onInspection } from "../../../src/otp/mod.ts";
import type { Endpoint } from "../../../src/ports/world.ts";
import type { Incoming } from "../../../src/protocol/overlay/reaction.ts";
import { gathered, multicast, Worlds } from "../../overlays/worlds.ts";

interface Packet {
  readonly value?: Incoming;
  readonly to?: Endpoint;
}

/** The packets with published events in a message between actors. */
function packetsIn({ type, event }: Inspected): readonly Packet[] {
  if (type !== "@xstate.event") return [];
  const message = event as Packet & { sendings?: readonly Packet[] };
  return (message.sendings ?? [message])
    .filter(({ value }) => value && hasEvents(value));
}

Deno.test("an event between clients of two nodes takes the way that actors/README.md draws", async () => {
  await using worlds = new Worlds();
  const nodes = {
    A: await worlds.node("10.0.0.1", multicast()),
    B: await worlds.node("10.0.0.2", multicast()),
  };
  const publisher = await worlds.client("10.0.0.1", "publisher");
  const subscriber = await worlds.client("10.0.0.2", "subscriber");
  const received = gathered(subscriber.subscribe(["rang"]));
  await worlds.sim.advanceAsync(5_000);

  const arrows: string[] = [];
  let datagram = { sender: "publisher", way: "over loopback" };
  const arrive = (receiver: string): number =>
    arrows.push(`${datagram.sender}-->>${receiver}: datagram ${datagram.way}`);
  for (const [name, { node }] of Object.entries(nodes)) {
    onInspection(node.root, (inspected) => {
      const from = inspected.sourceRef?.id, to = inspected.actorRef.id;
      for (const packet of packetsIn(inspected)) {
        if (from === "udp") arrive(to + name);
        else if (to === "udp") {
          const way = wayTo(packet.to);
          datagram = { sender: from + name, way };
        } else {
          arrows.push(
            `${from}${name}->>${to}${name}: ${inspected.event!.type}`,
          );
        }
      }
    });
  }
  publisher.publish("rang", []);
  await worlds.sim.advanceAsync(1_000);
  assert.equal(received.length, 1);
  arrive("subscriber");

  const readme = new URL("../../../actors/README.md", import.meta.url);
  const drawn = Deno.readTextFileSync(readme).match(/\w+--?>>.*/g);
  assert.deepEqual(arrows, drawn);
});

/** A packet without an address goes to the group. */
function wayTo(to: Endpoint | undefined): string {
  if (!to) return "to the group";
  return to.address === "127.0.0.1" ? "over loopback" : `to ${to.address}`;
}
