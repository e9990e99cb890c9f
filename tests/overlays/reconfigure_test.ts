import assert from "node:assert/strict";
import type { OverlaySettings } from "../../mod.ts";
import {
  gathered,
  key,
  multicast,
  type Place,
  textField,
  values,
  Worlds,
} from "./worlds.ts";

/** Two nodes of one overlay that know each other. */
async function pair(world: Worlds, settings: OverlaySettings = multicast()) {
  const one = await world.node("10.0.0.1", settings);
  const other = await world.node("10.0.0.2", settings);
  await world.sim.advanceAsync(10_000);
  assert.equal(one.node.overlays.members("office").length, 1);
  return { one, other };
}

function reconfigured(world: Worlds, { node }: Place, more: object) {
  const work = node.overlays.reconfigure("office", multicast(more));
  return world.done(work);
}

function stateOf({ node }: Place): string | undefined {
  return node.overlays.members("office")[0]?.state;
}

Deno.test("new thresholds apply to existing members at once", async () => {
  await using world = new Worlds();
  const { one, other } = await pair(world);
  world.sim.network.host("10.0.0.2").setInterface("down");
  await world.sim.advanceAsync(8_000);
  assert.equal(stateOf(one), "reachable");
  const soon = { quarantine_after: 3, max_quarantined: 100 };
  await reconfigured(world, one, soon);
  await world.sim.advanceAsync(1_000);
  assert.equal(stateOf(one), "quarantine");
  await reconfigured(world, one, { ...soon, max_quarantined: 1 });
  await world.sim.advanceAsync(1_000);
  assert.equal(stateOf(one), "unreachable");
  await reconfigured(world, one, {
    ...soon,
    max_quarantined: 1,
    drop_unreachable_after: 5,
  });
  await world.sim.advanceAsync(1_000);
  assert.equal(stateOf(one), undefined);
  assert(one.events.some(({ type }) => type === "overlay_reconfigured"));
  void other;
});

Deno.test("a shorter round starts before the longer one ends", async () => {
  for (
    const more of [
      {},
      {
        multicast: undefined,
        ip: "10.0.0.1",
        racks: { default: ["10.0.0.2"] },
      },
    ]
  ) {
    await using world = new Worlds();
    const settings = multicast({ gossip_round_every: 3_600, ...more });
    const { node } = await world.node("10.0.0.1", settings);
    const sent = () => world.sim.network.counters.sent;
    await world.sim.advanceAsync(10_000);
    const before = sent();
    const work = node.overlays.reconfigure("office", {
      ...settings,
      gossip_round_every: 1,
    });
    await world.done(work);
    await world.sim.advanceAsync(10_000);
    assert(sent() - before >= 9, `${sent() - before} datagrams`);
  }
});

Deno.test("a new key applies to the next datagram, with the same socket and members", async () => {
  await using world = new Worlds();
  const { one, other } = await pair(world);
  const client = await world.client("10.0.0.1", "x");
  const sockets = world.sim.network.openSockets();
  const next = { id: "2", key: "the next key" };
  const old = { id: "1", key };
  // Three passes: add the new key, move it to the first place, and remove the old one.
  for (const symmetric_keys of [[old, next], [next, old], [next]]) {
    for (const place of [one, other]) {
      await reconfigured(world, place, { symmetric_keys });
      await world.sim.advanceAsync(5_000);
    }
  }
  assert.deepEqual(world.sim.network.openSockets(), sockets);
  const gone = [...one.events, ...other.events].filter(({ type }) =>
    type === "member_quarantine" || type === "member_out"
  );
  assert.deepEqual(gone, []);
  // The nodes still accept its key, but answer with the next one.
  assert.equal(client.state, "lost");
});

Deno.test("a new secret applies at once", async () => {
  await using world = new Worlds();
  const { one, other } = await pair(world);
  await reconfigured(world, one, { secret: "new" });
  await world.sim.advanceAsync(5_000);
  assert(one.events.some((event) => event.type === "digests_refused"));
  await reconfigured(world, other, { secret: "new" });
  const refused = one.events.length;
  await world.sim.advanceAsync(1_000);
  await world.sim.advanceAsync(10_000);
  assert(
    !one.events.slice(refused + 1).some(({ type }) =>
      type === "digests_refused"
    ),
  );
});

Deno.test("pending events use the new redelivery settings", async () => {
  await using world = new Worlds();
  const { one, other } = await pair(
    world,
    multicast({ redelivery_retry_every: 3_600 }),
  );
  gathered(other.node.overlays.subscribe("office", ["chat"]));
  await world.sim.advanceAsync(5_000);
  const received = gathered(other.node.overlays.subscribe("office", ["chat"]));
  await reconfigured(world, one, { redelivery_retry_every: 1 });
  world.sim.network.partition([["10.0.0.1"]]);
  one.node.overlays.publish("office", "chat", textField("again"));
  await world.sim.advanceAsync(500);
  world.sim.network.heal();
  await world.sim.advanceAsync(3_000);
  assert.deepEqual(values(received), ["again"]);
});

Deno.test("acks to clients use the new size limit", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const clients = [];
  for (let i = 0; i < 12; i++) {
    clients.push(await world.client("10.0.0.1", `client-${i}`));
  }
  const largestAck = async () => {
    let largest = 0;
    const stop = world.sim.network.watch(({ to, bytes }) => {
      if (to.address === "127.0.0.1") largest = Math.max(largest, bytes.length);
    });
    await world.sim.advanceAsync(6_000);
    stop();
    return largest;
  };
  assert(await largestAck() > 600);
  const work = node.overlays.reconfigure(
    "office",
    multicast({ local_ack_bytes_max: 600 }),
  );
  await world.done(work);
  assert(await largestAck() <= 600);
  assert.equal(clients[0]!.members().length, 13);
});

Deno.test("a new bridge port replaces only the bridge's socket", async () => {
  await using world = new Worlds();
  const { one } = await pair(world);
  const before = one.events.length;
  await reconfigured(world, one, {
    multicast: { ip: "239.1.2.3", local_port: 7000 },
  });
  const bound = one.events.slice(before).flatMap((event) =>
    event.type === "overlay_socket_bound" ? [[event.socket, event.port]] : []
  );
  assert.deepEqual(bound, [["bridge", 7000]]);
  assert.equal(stateOf(one), "reachable");
  const client = await world.client("10.0.0.1", "x", { port: 7000 });
  assert.equal(client.state, "connected");
});

Deno.test("the old settings stay in effect if the new bridge port is taken", async () => {
  await using world = new Worlds();
  const { one } = await pair(world);
  const client = await world.client("10.0.0.1", "x");
  const taken = multicast({
    port: 6999,
    multicast: { ip: "239.1.2.4", local_port: 7000 },
  });
  await world.done(one.node.overlays.add("other", taken));
  const work = reconfigured(world, one, {
    quarantine_after: 1,
    multicast: { ip: "239.1.2.3", local_port: 7000 },
  });
  await assert.rejects(work, {
    name: "OverlayError",
    message:
      /port 7000 is already in use. Choose another with multicast\.local_port$/,
  });
  await world.sim.advanceAsync(10_000);
  assert.equal(client.state, "connected");
  assert.equal(stateOf(one), "reachable");
  const types = one.events.map(({ type }) => type);
  assert(!types.includes("overlay_reconfigured"));
  assert(!types.includes("member_quarantine"), "the old threshold applies");
});

Deno.test("changing the group and its hops loses no member", async () => {
  await using world = new Worlds();
  const { one, other } = await pair(world);
  for (const group of [{ ip: "239.1.2.4" }, { ip: "239.1.2.4", ttl: 9 }]) {
    for (const place of [one, other]) {
      await reconfigured(world, place, { multicast: group });
    }
    await world.sim.advanceAsync(10_000);
    assert.equal(stateOf(one), "reachable");
  }
  const types = one.events.map(({ type }) => type);
  assert(!types.includes("member_quarantine"));
});

Deno.test("new racks change the seeds of a unicast overlay", async () => {
  await using world = new Worlds();
  const unicast = (ip: string, seeds: string[] = []) => ({
    ip,
    port: 6666,
    symmetric_key: key,
    racks: { default: seeds },
  });
  const { node } = await world.node("10.0.0.1", unicast("10.0.0.1"));
  await world.node("10.0.0.2", unicast("10.0.0.2"));
  await world.sim.advanceAsync(10_000);
  assert.equal(node.overlays.members("office").length, 0);
  const changed = unicast("10.0.0.1", ["10.0.0.2"]);
  await world.done(node.overlays.reconfigure("office", changed));
  await world.sim.advanceAsync(10_000);
  assert.equal(node.overlays.members("office").length, 1);
});

Deno.test("an error names settings that can't change, and no others change either", async () => {
  await using world = new Worlds();
  const { one } = await pair(world);
  const work = one.node.overlays.reconfigure(
    "office",
    multicast({ port: 1, member_name: "other", quarantine_after: 1 }),
  );
  await assert.rejects(work, {
    name: "SettingsError",
    message:
      /^(member_name|port): can't change while the overlay runs\n(member_name|port): can't/,
  });
  await world.sim.advanceAsync(5_000);
  assert(!one.events.some(({ type }) => type === "member_quarantine"));
});

Deno.test("changing from multicast to unicast keeps this process's subscriptions", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const received = gathered(node.overlays.subscribe("office", ["chat"]));
  const unicast = { ip: "10.0.0.1", port: 6666, symmetric_key: key };
  await world.done(node.overlays.reconfigure("office", unicast));
  assert.deepEqual(
    world.sim.network.openSockets().map(({ address, port }) => [address, port]),
    [["10.0.0.1", 6666], ["127.0.0.1", 6666]],
  );
  node.overlays.publish("office", "chat", textField("still here"));
  await world.sim.advanceAsync(10);
  assert.deepEqual(values(received), ["still here"]);
});

Deno.test("a node that changes from unicast to multicast reports a gap if it has missed events", async () => {
  const racks = { default: ["10.0.0.1"] };
  const unicast = { ip: "0.0.0.0", port: 6666, symmetric_key: key, racks };
  const changed = { ...unicast, multicast: { ip: "239.1.2.3" } };
  for (const missed of [[], ["meanwhile"]]) {
    await using world = new Worlds();
    const { node: { overlays } } = await world.node("10.0.0.1", unicast);
    const { node, events } = await world.node("10.0.0.2", unicast);
    const received = gathered(node.overlays.subscribe("office", ["chat"]));
    await world.sim.advanceAsync(1_000);
    await world.done(node.overlays.reconfigure("office", changed));
    await world.sim.advanceAsync(1_000);
    for (const text of missed) {
      overlays.publish("office", "chat", textField(text));
    }
    await world.done(overlays.reconfigure("office", changed));
    await world.sim.advanceAsync(3_000);
    overlays.publish("office", "chat", textField("after"));
    await world.sim.advanceAsync(100);
    assert.deepEqual(values(received), ["after"]);
    const gaps = events.filter(({ type }) => type === "digests_missed");
    assert.equal(gaps.length, missed.length);
  }
});

Deno.test("an overlay that can't change from unicast to multicast keeps its settings", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", multicast({ port: 7777 }));
  const unicast = { ip: "10.0.0.1", port: 6666, symmetric_key: key };
  const { node } = await world.node("10.0.0.1", unicast);
  const received = gathered(node.overlays.subscribe("office", ["chat"]));
  const taken = multicast({
    multicast: { ip: "239.1.2.3", local_port: 7778 },
  });
  await assert.rejects(
    world.done(node.overlays.reconfigure("office", taken)),
    { reason: "address_in_use" },
  );
  node.overlays.publish("office", "chat", textField("still here"));
  await world.sim.advanceAsync(10);
  assert.deepEqual(values(received), ["still here"]);
  const ports = world.sim.network.openSockets().map(({ port }) => port);
  assert(ports.includes(6666));
});

Deno.test("subscriptions that begin while an overlay is replaced last until they are closed", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", multicast({ port: 7777 }));
  const unicast = { ip: "10.0.0.1", port: 6666, symmetric_key: key };
  const { node: { overlays } } = await world.node("10.0.0.1", unicast);
  // The first of these ports is taken, so the overlay keeps its settings.
  for (const local_port of [7778, 7779]) {
    const changed = multicast({ multicast: { ip: "239.1.2.3", local_port } });
    const replacing = overlays.reconfigure("office", changed)
      .then(() => true, () => false);
    const subscriptions = [];
    for (let turn = 0; turn < 5; turn++) {
      subscriptions.push(overlays.subscribe("office", ["chat"]));
      await Promise.resolve();
    }
    assert.equal(await world.done(replacing), local_port === 7779);
    const received = subscriptions.map(gathered);
    overlays.publish("office", "chat", textField("hello"));
    await world.sim.advanceAsync(10);
    assert.deepEqual(received.map(values), Array(5).fill(["hello"]));
    for (const subscription of subscriptions) subscription.close();
    assert.deepEqual(overlays.subscriptions("office"), []);
  }
});

Deno.test("concurrent reconfigurations run one after the other", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const at = (local_port: number) =>
    multicast({ multicast: { ip: "239.1.2.3", local_port } });
  const work = [7001, 7002, 7003].map((port) =>
    node.overlays.reconfigure("office", at(port))
  );
  await world.done(Promise.all(work));
  const ports = world.sim.network.openSockets().map(({ port }) => port);
  assert.deepEqual(ports.sort(), [6666, 7003]);
});

Deno.test("a restarted overlay uses the current settings, not its first ones", async () => {
  await using world = new Worlds();
  const { one } = await pair(world);
  await reconfigured(world, one, {
    multicast: { ip: "239.1.2.3", local_port: 7000 },
  });
  // More crashes than the overlay's own supervisor tolerates.
  for (let i = 0; i < 5; i++) {
    world.sim.network.host("10.0.0.1").breakSockets();
    await world.sim.advanceAsync(0);
  }
  assert(
    one.events.some((event) =>
      event.type === "supervisor_gave_up" && event.actor === "overlays/office"
    ),
  );
  await world.sim.advanceAsync(1_000);
  const ports = world.sim.network.host("10.0.0.1").openSockets
    .map(({ port }) => port);
  assert.deepEqual(ports.sort(), [6666, 7000]);
  assert.equal(stateOf(one), "reachable");
});
