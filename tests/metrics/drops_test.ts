import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import { overlayEventsMax } from "../../src/overlays/subscription.ts";
import { waitingMax } from "../../src/protocol/distribution/connection_queues.ts";
import { settled } from "../support/settled.ts";
import { cluster } from "../support/sim_cluster.ts";
import { configuredOnly, eventsOf } from "../support/sim_distribution.ts";
import { multicast, Worlds } from "../overlays/worlds.ts";

const idle = fromTransition((state: null) => state, null);

Deno.test("events that a slow local subscriber misses are counted, and still are after it has left", async () => {
  await using worlds = new Worlds();
  const { node } = await worlds.node("10.0.0.1", multicast());
  const missed = () =>
    valueOf(
      node.meter.text(),
      'rookery_dropped_total{actor="overlays/office/subscriptions",reason="slow_subscriber"}',
    );
  assert.equal(missed(), 0);
  const subscription = node.overlays.subscribe("office", ["chat"]);
  for (let i = 0; i < overlayEventsMax + 7; i++) {
    node.overlays.publish("office", "chat", []);
  }
  assert.equal(missed(), 7);
  subscription.close();
  assert.equal(missed(), 7);
});

Deno.test("messages for an unreachable node are counted, and so are those that don't fit into the queue", async () => {
  await using formed = await cluster(1, { seed: 3 }, configuredOnly());
  const { sim, members: [a] } = formed;
  assert.ok(a);
  const drops = (reason: string) =>
    valueOf(
      a.node.meter.text(),
      `rookery_dropped_total{actor="distribution/processes",reason="${reason}"}`,
    );
  assert.deepEqual([drops("queue_full"), drops("not_connected")], [0, 0]);
  const nobody = a.node.erlang.actor("counter@nobody@10.0.0.77");
  for (let i = 0; i < waitingMax; i++) nobody.cast(i);
  for (let i = 0; i < 3; i++) {
    assert.throws(() => nobody.cast(i), { code: "busy" });
  }
  assert.deepEqual([drops("queue_full"), drops("not_connected")], [3, 0]);
  sim.advance(60_000);
  assert.equal(drops("not_connected"), waitingMax);
  const [dropped, ...others] = eventsOf(a, "message_dropped");
  assert.deepEqual(others, []);
  const { to, reason, count } = dropped!;
  assert.deepEqual(
    [to, reason, count],
    ["nobody@10.0.0.77", "not_connected", waitingMax],
  );
});

Deno.test("a program may send again when it learns that a message was dropped", async () => {
  await using formed = await cluster(1, { seed: 3 }, configuredOnly());
  const { sim, members: [a] } = formed;
  const nobody = a!.node.erlang.actor("counter@nobody@10.0.0.77");
  let sent = 0;
  const send = () => {
    if (sent++ < 3) nobody.cast(sent);
  };
  a!.node.events.subscribe(({ type }) => {
    if (type === "message_dropped") send();
  });
  send();
  await sim.advanceAsync(60_000);
  const dropped = eventsOf(a!, "message_dropped");
  assert.equal(dropped.reduce((sum, { count }) => sum + count, 0), 3);
});

Deno.test("without automatic connections, messages for other nodes are counted as dropped at once", async () => {
  await using formed = await cluster(
    1,
    { seed: 3 },
    configuredOnly({ auto_connect: false }),
  );
  const { members: [a] } = formed;
  a!.node.erlang.actor("counter@nobody@10.0.0.77").cast(1);
  const name =
    'rookery_dropped_total{actor="distribution/processes",reason="not_connected"}';
  assert.equal(valueOf(a!.node.meter.text(), name), 1);
});

Deno.test("what a caller or a watcher gets an error for is not reported as dropped", async () => {
  await using formed = await cluster(2, { seed: 3 }, configuredOnly());
  const { sim, members: [a, b] } = formed;
  assert.ok(a && b);
  const watcher = a.node.erlang.spawn("watcher", idle, { trapExit: true });
  await settled(sim, a.node.connect(b.name));
  for (const node of ["nobody@10.0.0.77", b.name]) {
    const address = { name: "counter", node };
    watcher.monitor(address);
    const remote = a.node.erlang.actor(address);
    await settled(sim, assert.rejects(remote.call(1)));
    remote.cast(1);
    await sim.advanceAsync(10_000);
  }
  const drops = [a, b].flatMap((member) =>
    eventsOf(member, "message_dropped").map(({ reason, count }) =>
      `${reason} ${count}`
    )
  );
  assert.deepEqual(drops, ["not_connected 1", "not_running 1"]);
});

Deno.test("lost connections are counted by reason", async () => {
  await using formed = await cluster(2, { seed: 3 }, configuredOnly());
  const { sim, members: [a, b] } = formed;
  assert.ok(a && b);
  const connecting = a.node.connect(b.name);
  sim.advance(1_000);
  await connecting;
  const parting = a.node.disconnect(b.name);
  sim.advance(1_000);
  assert.ok(await parting);
  const name = 'rookery_connections_lost_total{reason="disconnected"}';
  assert.equal(valueOf(a.node.meter.text(), name), 1);
});

/** The value of a series; undefined if it doesn't exist. */
function valueOf(text: string, series: string): number | undefined {
  const line = text.split("\n").find((line) => line.startsWith(`${series} `));
  return line === undefined ? undefined : Number(line.split(" ").at(-1));
}
