/**
 * Each published event is delivered once, refused, or reported as dropped.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { NodeEvent } from "../../mod.ts";
import { overlayEventsMax } from "../../src/overlays/subscription.ts";
import { encodeEnvelope } from "../../src/wire/gossiperl/mod.ts";
import { codecOf } from "../support/overlay_client_sim.ts";
import {
  gathered,
  key,
  multicast,
  type Place,
  textField,
  values,
  Worlds,
} from "./worlds.ts";
import { someOf } from "../support/sim_scenario.ts";

/** Two nodes in one overlay. The second one subscribes to `chat`. */
async function pair(world: Worlds, more = {}) {
  const one = await world.node("10.0.0.1", multicast(more));
  const other = await world.node("10.0.0.2", multicast(more));
  const received = gathered(other.node.overlays.subscribe("office", ["chat"]));
  await world.sim.advanceAsync(5_000);
  return { one, other, received };
}

function publish({ node }: Place, text: string): string {
  return node.overlays.publish("office", "chat", textField(text));
}

/** Ids and reasons of events reported as dropped. */
function dropped({ events }: Pick<Place, "events">): readonly string[][] {
  return events.flatMap((event: NodeEvent) =>
    event.type === "digest_dropped" ? [[event.id, event.reason]] : []
  );
}

Deno.test("70,000 events published at once reach this process, whatever ids it has seen", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", multicast());
  const received = gathered(one.node.overlays.subscribe("office", ["chat"]));
  const count = 70_000;
  for (let i = 0; i < count; i++) {
    publish(one, `${i}`);
    // Lets the subscriber read.
    if (i % 1_000 === 0) await Promise.resolve().then(() => {});
    if (i % overlayEventsMax === 0) await world.sim.advanceAsync(1);
  }
  await world.sim.advanceAsync(1);
  assert.equal(received.length, count);
});

Deno.test("events published faster than a node acknowledges them are refused, and the others arrive once", async () => {
  await using world = new Worlds();
  const { one, received } = await pair(world);
  const accepted = new Set<string>();
  const large = "x".repeat(12_000);
  let refused = 0;
  for (let i = 0; i < 2_000; i++) {
    try {
      accepted.add(publish(one, large));
    } catch (error) {
      assert.equal((error as { reason?: string }).reason, "queue_full");
      refused++;
    }
  }
  assert(refused > 0);
  for (let second = 0; second < 60; second++) {
    await world.sim.advanceAsync(1_000);
  }
  assert.equal(received.length, accepted.size);
  assert.deepEqual(new Set(received.map(({ id }) => id)), accepted);
  assert.deepEqual(dropped(one), []);
  publish(one, "there is room again");
  await world.sim.advanceAsync(1_000);
  assert.equal(received.length, accepted.size + 1);
});

Deno.test("a program can publish events again as soon as they are dropped", async () => {
  await using world = new Worlds();
  const { one, received } = await pair(world);
  const large = "x".repeat(12_000);
  let depth = 0, again = 0;
  one.node.events.subscribe((event) => {
    if (event.type !== "digest_dropped") return;
    again++;
    assert.equal(++depth, 1);
    try {
      publish(one, large);
    } finally {
      depth--;
    }
  });
  world.sim.network.partition([["10.0.0.1"]]);
  const publishAll = () => {
    for (let i = 0; i < 2_000; i++) publish(one, large);
  };
  assert.throws(publishAll, { reason: "queue_full" });
  await world.sim.advanceAsync(6_000);
  publish(one, large);
  assert(again > 900);
  world.sim.network.heal();
  await world.sim.advanceAsync(10_000);
  assert(received.length > 900);
});

Deno.test("an event whose acknowledgement was lost before a partition of 15 minutes arrives only once", async () => {
  await using world = new Worlds();
  const { network } = world.sim;
  const { one, received } = await pair(world, {
    gossip_round_every: 60,
    quarantine_after: 200,
    drop_unreachable_after: 0,
    drop_stale_subscriptions_after: 200,
    redelivery_retry_every: 60,
    redelivery_age_max: 0,
  });
  await world.sim.advanceAsync(120_000);
  network.setLink("10.0.0.2", "10.0.0.1", { lossRate: 1 });
  publish(one, "once");
  await world.sim.advanceAsync(10);
  assert.equal(received.length, 1);
  network.partition([["10.0.0.1"]]);
  await world.sim.advanceAsync(900_000);
  network.setLink("10.0.0.2", "10.0.0.1", null);
  network.heal();
  await world.sim.advanceAsync(120_000);
  assert.equal(received.length, 1);
});

Deno.test("events published during a partition of 35 s or two minutes arrive afterwards", async () => {
  for (const seconds of [15, 35, 120]) {
    await using world = new Worlds();
    const { one, received } = await pair(world);
    world.sim.network.partition([["10.0.0.1"]]);
    const ids: string[] = [];
    for (let i = 0; i < 80; i++) {
      ids.push(publish(one, `${i}`));
      await world.sim.advanceAsync(seconds * 1_000 / 80);
    }
    world.sim.network.heal();
    await world.sim.advanceAsync(20_000);
    assert.equal(received.length, 80, `after ${seconds} s`);
    assert.deepEqual(new Set(received.map(({ id }) => id)), new Set(ids));
    assert.deepEqual(dropped(one), []);
  }
});

Deno.test("events published during a partition arrive even if members rarely send digests", async () => {
  for (const gossip_round_every of someOf("rare digests", [2, 10, 30])) {
    await using world = new Worlds();
    const { one, received } = await pair(world, {
      gossip_round_every,
      quarantine_after: 100,
      drop_stale_subscriptions_after: 5,
    });
    await world.sim.advanceAsync(60_000);
    world.sim.network.partition([["10.0.0.1"]]);
    const first = publish(one, "at once");
    await world.sim.advanceAsync(140_000);
    const second = publish(one, "after two minutes");
    world.sim.network.heal();
    await world.sim.advanceAsync(60_000);
    const ids = received.map(({ id }) => id);
    assert.deepEqual(ids.sort(), [first, second].sort());
  }
});

Deno.test("events for a member that never returns are reported and counted in metrics and statistics", async () => {
  await using world = new Worlds();
  const { one, received } = await pair(world, { redelivery_age_max: 60 });
  world.sim.network.partition([["10.0.0.1"]]);
  const id = publish(one, "lost");
  await world.sim.advanceAsync(59_000);
  assert.deepEqual(dropped(one), []);
  await world.sim.advanceAsync(2_000);
  assert.deepEqual(dropped(one), [[id, "expired"]]);
  const { meter } = one.node;
  assert.match(
    meter.text(),
    /rookery_dropped_total\{actor="overlays\/office\/subscriptions",reason="expired"\} 1\n/,
  );
  const { statistics } = meter.statistics("office", "total")!;
  assert.deepEqual(JSON.parse(statistics)["message-dropped-out"], {
    sum_packets: 1,
  });
  world.sim.network.heal();
  await world.sim.advanceAsync(20_000);
  assert.deepEqual(values(received), []);
});

Deno.test("an event without subscribers is reported", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", multicast());
  await world.sim.advanceAsync(250);
  const id = publish(one, "anybody?");
  assert.deepEqual(dropped(one), [[id, "no_subscriber"]]);
  const client = await world.client("10.0.0.1", "printer");
  const other = client.publish("chat", textField("anybody else?"));
  await world.sim.advanceAsync(10);
  assert.deepEqual(dropped(one).slice(1), [[other, "no_subscriber"]]);
});

Deno.test("an event that a slow subscriber misses is reported", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", multicast());
  const subscription = one.node.overlays.subscribe("office", ["chat"]);
  const first = publish(one, "first");
  for (let i = 0; i < overlayEventsMax; i++) publish(one, `${i}`);
  assert.deepEqual(dropped(one), [[first, "slow_subscriber"]]);
  subscription.close();
});

Deno.test("pending events are reported when their overlay is removed", async () => {
  await using world = new Worlds();
  const { one } = await pair(world);
  world.sim.network.partition([["10.0.0.1"]]);
  const id = publish(one, "lost");
  await world.done(one.node.overlays.remove("office"));
  assert.deepEqual(dropped(one), [[id, "stopped"]]);
  assert.match(
    one.node.meter.text(),
    /actor="overlays\/office\/subscriptions",reason="stopped"\} 1\n/,
  );
});

Deno.test("events published while an overlay is replaced arrive", async () => {
  await using world = new Worlds();
  const { one, other, received } = await pair(world);
  const unicast = (ip: string) => ({
    ...{ ip, port: 6666, symmetric_key: key, secret: "hush-a-bye" },
    racks: { default: ["10.0.0.1", "10.0.0.2"] },
  });
  const replacing = Promise.all([
    one.node.overlays.reconfigure("office", unicast("10.0.0.1")),
    other.node.overlays.reconfigure("office", unicast("10.0.0.2")),
  ]);
  const ids: string[] = [];
  for (let turn = 0; turn < 10; turn++) {
    ids.push(publish(one, `${turn}`));
    await Promise.resolve();
  }
  await world.done(replacing);
  ids.push(publish(one, "afterwards"));
  await world.sim.advanceAsync(20_000);
  assert.deepEqual(received.map(({ id }) => id).sort(), ids.sort());
});

Deno.test("an event resent after its overlay was replaced arrives only once", async () => {
  await using world = new Worlds();
  const one = await world.node("10.0.0.1", multicast());
  const received = gathered(one.node.overlays.subscribe("office", ["chat"]));
  const host = world.sim.host("10.0.0.1");
  const bytes = encodeEnvelope({
    ...{ id: "again", payloadType: "chat", payload: new Uint8Array(1) },
  });
  const datagram = codecOf(host, key).seal({ type: "relay", bytes });
  const options = { port: 7_000, shared: false, broadcast: false };
  const socket = host.udp.open(
    { ...options, address: "127.0.0.1", receiveBytesMax: 1_500 },
    { bound() {}, datagram() {}, failed() {} },
  );
  socket.send(datagram, { address: "127.0.0.1", port: 6667 });
  await world.sim.advanceAsync(10);
  assert.equal(received.length, 1);
  const unicast = { ip: "127.0.0.1", port: 6666, symmetric_key: key };
  await world.done(one.node.overlays.reconfigure("office", unicast));
  socket.send(datagram, { address: "127.0.0.1", port: 6666 });
  await world.sim.advanceAsync(10);
  assert.equal(received.length, 1);
  socket.close();
});

Deno.test("events published while actors restart arrive", async () => {
  await using world = new Worlds();
  const { one, received } = await pair(world);
  const ids: string[] = [];
  one.node.lifecycle.subscribe(({ path }) => {
    ids.push(publish(one, path));
  });
  for (const path of ["overlays/office/subscriptions", "overlays"]) {
    assert.equal(one.node.restart(path), "restarted");
  }
  assert(ids.length > 4);
  await world.sim.advanceAsync(20_000);
  assert.deepEqual(received.map(({ id }) => id).sort(), ids.sort());
});

Deno.test("a subscription beyond subscriptions_max is refused", async () => {
  await using world = new Worlds();
  const settings = multicast({ subscriptions_max: 2 });
  const { node } = await world.node("10.0.0.1", settings);
  const subscription = node.overlays.subscribe("office", ["a"]);
  assert.throws(() => node.overlays.subscribe("office", ["b", "c"]), {
    reason: "subscriptions_full",
    message:
      /Cannot subscribe to c in overlay office: it already has 2 subscriptions/,
  });
  assert.equal(node.overlays.subscriptions("office").length, 1);
  assert.throws(() => node.overlays.subscribe("office", [""]), {
    reason: "bad_row",
  });
  subscription.close();
  node.overlays.subscribe("office", ["b", "c"]).close();
});

Deno.test("a client reports events that its node did not acknowledge within a minute", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const client = await world.client("10.0.0.1", "printer");
  const dropped: string[][] = [];
  client.events.subscribe((event) => {
    if (event.type === "digest_dropped") dropped.push([event.id, event.reason]);
  });
  await world.done(node.overlays.remove("office"));
  const id = client.publish("ready", []);
  await world.sim.advanceAsync(58_000);
  assert.deepEqual(dropped, []);
  await world.sim.advanceAsync(5_000);
  assert.deepEqual(dropped, [[id, "expired"]]);
  const last = client.publish("ready", []);
  await world.done(client.close());
  assert.deepEqual(dropped.slice(1), [[last, "stopped"]]);
  assert.throws(() => client.publish("ready", []), { reason: "stopped" });
  assert.throws(() => client.subscribe(["ready"]), { reason: "stopped" });
});
