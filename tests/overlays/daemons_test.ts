/**
 * A unicast node beside stand-ins for gossiperl's daemons, which remember no ids.
 *
 * @module
 */
import assert from "node:assert/strict";
import { SENDS_WAITING_MAX } from "../../src/ports/udp/paced_sender.ts";
import { Redelivery } from "../../src/protocol/overlay/redelivery.ts";
import { EventIds } from "../../src/protocol/overlay/streams/event_ids.ts";
import {
  type Fields,
  open,
  type OwnField,
  seal,
} from "../support/gossiperl_reference.ts";
import { Cloud, ipOf, listen, symmetric_key, town } from "./cloud.ts";

const port = 6666, secret = "default-overlay-secret";
const withDaemons = { seeds: undefined, port, cipher: "aes-256-cbc" } as const;

function daemon({ sim }: Cloud, host: number, nodeHost = 0) {
  const name = ipOf(host), events: unknown[] = [], types: string[] = [];
  const options = { shared: false, broadcast: false, receiveBytesMax: 65_507 };
  const socket = sim.host(name).udp.open(
    { ...options, address: name, port },
    {
      bound() {},
      failed: ({ message }) => assert.fail(message),
      datagram(bytes) {
        const { type, fields } = open(symmetric_key, bytes);
        types.push(type);
        if (type === "tick") events.push(fields[1]);
      },
    },
  );
  const send = (type: string, fields: Fields | OwnField[]) =>
    socket.send(seal(symmetric_key, type, fields, "node"), {
      address: ipOf(nodeHost),
      port,
    });
  const heartbeat = Math.floor(sim.clock.wallMs() / 1_000);
  const subscriptions = [{
    event_type: "tick",
    member_name: name,
    origin: name,
    heartbeat,
  }];
  return {
    events,
    types,
    join: () => send("digest", { name, port, heartbeat, id: name, secret }),
    answer: () =>
      send("digestAck", { name, heartbeat, reply_id: name, membership: [] }),
    report(other: number) {
      const heartbeat = Math.floor(sim.clock.wallMs() / 1_000);
      const membership = [{
        member_name: ipOf(other),
        member_ip: ipOf(other),
        member_port: port,
        member_heartbeat: heartbeat,
      }];
      send("digestAck", { name, heartbeat, reply_id: name, membership });
    },
    pass: (datagram: Uint8Array) =>
      socket.send(datagram, { address: ipOf(nodeHost), port }),
    subscribe: () =>
      send("digestSubscriptions", {
        name,
        heartbeat,
        reply_id: name,
        subscriptions,
      }),
    publish: (n: number) => send("tick", [{ id: 1, value: `{"n":${n}}` }]),
  };
}

Deno.test("a listening node relays to a daemon only the events of a sender that is no member", async () => {
  const cloud = new Cloud();
  const heard = listen(
    await cloud.start(0, { ...withDaemons, ip: ipOf(0) }),
  );
  const publisher = daemon(cloud, 1), subscriber = daemon(cloud, 2);
  const steps = [
    publisher.join,
    subscriber.join,
    subscriber.subscribe,
    () => publisher.publish(1),
    () => daemon(cloud, 3).publish(2),
  ];
  for (const step of steps) {
    step();
    await cloud.wait(200);
  }
  assert.deepEqual([heard, subscriber.events], [[1, 2], ['{"n":2}']]);
});

Deno.test("a daemon gets an event that was addressed to a node, but no copy through two listening nodes", async () => {
  const cloud = new Cloud(), racks = { default: [ipOf(0)] };
  const start = (host: number) =>
    cloud.start(host, { ...withDaemons, ip: ipOf(host), racks });
  const heard = listen(await start(0)), other = await start(3);
  const publisher = daemon(cloud, 1, 3), subscriber = daemon(cloud, 2);
  const fields = [{ id: 1, type: "string", value: '{"n":1}' }] as const;
  const to = { address: ipOf(0), port };
  const steps = [
    publisher.join,
    subscriber.join,
    subscriber.subscribe,
    () => other.overlays.publish("town", "tick", fields, to),
    () => listen(other),
    () => publisher.publish(2),
  ];
  for (const step of steps) {
    step();
    await cloud.wait(200);
  }
  assert.deepEqual([heard, subscriber.events], [[1, 2], ['{"n":1}']]);
});

/** A node on host 0, and two daemons. The second one subscribes, and has answered the node. */
async function hub(listens: boolean) {
  const cloud = new Cloud(), racks = { default: [ipOf(0)] };
  const start = (host: number) =>
    cloud.start(host, { ...withDaemons, ip: ipOf(host), racks });
  const node = await start(0);
  if (listens) listen(node);
  const publisher = daemon(cloud, 1), subscriber = daemon(cloud, 2);
  const { join, answer, subscribe } = subscriber;
  for (const step of [publisher.join, join, answer, subscribe]) {
    step();
    await cloud.wait(200);
  }
  const awaitRedelivery = async () => {
    for (let second = 0; second < 7; second++) {
      join();
      await cloud.wait(1_000);
    }
  };
  return { cloud, start, node, publisher, subscriber, awaitRedelivery };
}

Deno.test("a daemon gets a relay of only those events that it hasn't passed on itself, also in a burst", async () => {
  const { publisher, subscriber, awaitRedelivery } = await hub(true);
  // The first event's copies use up the daemon's rate limit.
  for (const copies of [260, 1]) {
    const event = seal(symmetric_key, "tick", [], "node");
    publisher.pass(event);
    for (let n = 0; n < copies; n++) subscriber.pass(event);
  }
  publisher.publish(1);
  await awaitRedelivery();
  assert.deepEqual(subscriber.events, ['{"n":1}']);
});

for (const how of ["stops", "removes the overlay"]) {
  Deno.test(`a node that ${how} sends the relays that it has held back, and nothing else`, async () => {
    const { cloud, node, publisher, subscriber } = await hub(true);
    const passedOn = seal(symmetric_key, "tick", [], "node");
    publisher.pass(passedOn);
    subscriber.pass(passedOn);
    daemon(cloud, 3).publish(1);
    publisher.publish(2);
    await cloud.wait(200);
    assert.deepEqual(subscriber.events, ['{"n":1}']);
    await cloud.sim.settle<unknown>(
      how === "stops" ? node.stop() : node.overlays.remove("town"),
    );
    await cloud.wait(200);
    assert.deepEqual(subscriber.events, ['{"n":1}', '{"n":2}']);
  });
}

Deno.test("a node that stops doesn't relay an event whose copy may still be on its way", async () => {
  const { cloud, node, publisher, subscriber } = await hub(true);
  publisher.publish(1);
  await cloud.wait(200);
  const stopped = node.stop();
  await cloud.wait(1_500);
  publisher.publish(2);
  await cloud.sim.settle(stopped);
  await cloud.wait(200);
  assert.deepEqual(subscriber.events, ['{"n":1}']);
});

Deno.test("a node that stops says goodbye first, and then relays only to the daemon that lacks the event", async () => {
  const { cloud, node, publisher, subscriber } = await hub(true);
  const other = daemon(cloud, 3);
  const event = seal(symmetric_key, "tick", [], "node");
  const steps = [
    other.join,
    other.answer,
    other.subscribe,
    () => publisher.pass(event),
    () => other.pass(event),
  ];
  for (const step of steps) {
    step();
    await cloud.wait(200);
  }
  await cloud.stop(node);
  await cloud.wait(200);
  assert.deepEqual(subscriber.types.slice(-2), ["digestExit", "tick"]);
  assert.deepEqual(other.events, []);
});

Deno.test("the last relays leave room for the goodbye in the socket's queue", () => {
  const redelivery = new Redelivery({
    everyMs: 5_000,
    attemptsMax: 0,
    ageMsMax: 0,
  });
  const members = ["a", "b", "c"], bytes = new Uint8Array();
  for (let n = 0; n < SENDS_WAITING_MAX; n++) {
    redelivery.keep({ id: `${n}`, payloadType: "tick", bytes }, members, 0);
    redelivery.holdBack(`${n}`, members);
  }
  const { length } = redelivery.heldBack(2_000).flatMap((it) => it.members);
  assert.ok(length > 0 && length <= SENDS_WAITING_MAX / 2, `${length} relays`);
});

Deno.test("a relay that is held back during a restart for new settings is sent once", async () => {
  const { cloud, node, publisher, subscriber, awaitRedelivery } = await hub(
    true,
  );
  publisher.publish(1);
  await cloud.wait(1_500);
  await cloud.sim.settle(
    node.overlays.reconfigure("town", {
      symmetric_key,
      ip: ipOf(0),
      port,
      seeds: ipOf(2),
      cipher: "aes-256-cbc",
    }),
  );
  await awaitRedelivery();
  assert.deepEqual(subscriber.events, ['{"n":1}']);
});

Deno.test("a node that stops doesn't repeat a relay that it has already sent", async () => {
  const { cloud, node, publisher, subscriber, awaitRedelivery } = await hub(
    true,
  );
  publisher.publish(1);
  await awaitRedelivery();
  await cloud.sim.settle(node.stop());
  await cloud.wait(200);
  assert.deepEqual(subscriber.events, ['{"n":1}']);
});

Deno.test("a daemon gets no relay before it has learned that the node subscribes", async () => {
  const { node, publisher, subscriber, cloud, awaitRedelivery } = await hub(
    false,
  );
  listen(node);
  publisher.publish(1);
  await cloud.wait(200);
  await awaitRedelivery();
  assert.deepEqual(subscriber.events, []);
});

Deno.test("a node that has stopped listening doesn't relay an event that a daemon has passed on", async () => {
  const { node, publisher, subscriber, cloud, awaitRedelivery } = await hub(
    false,
  );
  const listener = town.via(node).on("tick", () => {});
  subscriber.join();
  await cloud.wait(200);
  listener.unsubscribe();
  const event = seal(symmetric_key, "tick", [], "node");
  for (const sender of [subscriber, publisher]) {
    sender.pass(event);
    await cloud.wait(200);
  }
  await awaitRedelivery();
  assert.deepEqual(subscriber.events, []);
});

for (const listens of [true, false]) {
  Deno.test(`a daemon gets an event that a subscriber addressed to a node that ${listens ? "listens" : "doesn't listen"}`, async () => {
    const { cloud, start, subscriber, awaitRedelivery } = await hub(listens);
    const other = await start(3);
    listen(other);
    await cloud.wait(400);
    const fields = [{ id: 1, type: "string", value: '{"n":1}' }] as const;
    other.overlays.publish("town", "tick", fields, { address: ipOf(0), port });
    await (listens ? awaitRedelivery() : cloud.wait(200));
    assert.deepEqual(subscriber.events, ['{"n":1}']);
  });
}

Deno.test("with seeds, a node takes a Rookery node's event from a daemon, but not from a node that it hasn't met", async () => {
  const cloud = new Cloud();
  const heard = listen(
    await cloud.start(0, { seeds: ipOf(1), port, cipher: "aes-256-cbc" }),
  );
  const member = daemon(cloud, 1), stranger = daemon(cloud, 2);
  const ids = new EventIds(() => "00000000-0000-4000-8000-000000000000", 7);
  member.join();
  for (let round = 0; round < 2; round++) {
    await cloud.wait(1_000);
    member.report(2);
  }
  await cloud.wait(200);
  for (const [n, sender] of [member, stranger].entries()) {
    const { id } = ids.eventOf("tick", new Uint8Array());
    const fields = [{ id: 1, value: `{"n":${n}}` }];
    sender.pass(seal(symmetric_key, "tick", fields, "node", id));
  }
  await cloud.wait(200);
  assert.deepEqual(heard, [0]);
});
