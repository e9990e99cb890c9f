/**
 * What a publisher does when its unacknowledged events reach their limit.
 *
 * @module
 */
import assert from "node:assert/strict";
import { gathered, multicast, textField, Worlds } from "./worlds.ts";

const megabyte = textField("x".repeat(1_000_000));

Deno.test("a client with a full queue refuses an event, and delivers those that it took", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const received = gathered(node.overlays.subscribe("office", ["scan"]));
  const client = await world.client("10.0.0.1", "scanner");
  const taken: string[] = [];
  const publish = () => taken.push(client.publish("scan", megabyte));
  assert.throws(() => Array.from({ length: 20 }, publish), {
    name: "OverlayError",
    reason: "queue_full",
  });
  assert(taken.length >= 15);
  await world.sim.advanceAsync(5_000);
  publish();
  await world.sim.advanceAsync(5_000);
  assert.deepEqual(received.map(({ id }) => id), taken);
});

Deno.test("a full queue drops its oldest events, whichever silent subscriber they wait for", async () => {
  await using world = new Worlds();
  const { node, events } = await world.node("10.0.0.1", multicast());
  for (const n of [0, 1]) {
    const other = await world.node(`10.0.1.${n + 1}`, multicast());
    other.node.overlays.subscribe("office", [`scan${n}`]);
  }
  await world.sim.advanceAsync(1_000);
  world.sim.network.partition([["10.0.0.1"]]);
  const published = [];
  for (let n = 0; n < 22; n++) {
    published.push(node.overlays.publish("office", `scan${n % 2}`, megabyte));
    await world.sim.advanceAsync(500);
  }
  const dropped = events.flatMap((event) =>
    event.type === "digest_dropped" ? [event.id] : []
  );
  assert(dropped.length >= 4);
  assert.deepEqual(dropped, published.slice(0, dropped.length));
});
