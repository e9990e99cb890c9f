/**
 * Delivery to a node without `member_name` whose host gets another address.
 *
 * @module
 */
import assert from "node:assert/strict";
import { gathered, multicast, textField, values, Worlds } from "./worlds.ts";

const settings = multicast({ redelivery_age_max: 30 });

async function subscriber(worlds: Worlds, address: string) {
  const place = await worlds.node(address, settings);
  const got = gathered(place.node.overlays.subscribe("office", ["job"]));
  await worlds.sim.advanceAsync(1_000);
  return { ...place, got };
}

Deno.test("a forgotten node that returns with another address reports its gap", async () => {
  await using worlds = new Worlds();
  const { network, advanceAsync } = worlds.sim;
  const { node } = await worlds.node("10.0.0.1", settings);
  const { events } = await subscriber(worlds, "10.0.0.2");
  network.partition([["10.0.0.1"]]);
  node.overlays.publish("office", "job", textField("lost"));
  await advanceAsync(40_000);
  network.changeAddress("10.0.0.2", "10.0.0.3");
  network.heal();
  await advanceAsync(5_000);
  assert.equal(
    events.filter(({ type }) => type === "digests_missed").length,
    1,
  );
});

Deno.test("a moved node's backlog goes to its next run, and not to a node at its former address", async () => {
  await using worlds = new Worlds();
  const { network, advanceAsync } = worlds.sim;
  const { node } = await worlds.node("10.0.0.1", settings);
  const first = await subscriber(worlds, "10.0.0.2");
  network.changeAddress("10.0.0.2", "10.0.0.3");
  await advanceAsync(8_000);
  network.host("10.0.0.3").kill();
  await worlds.done(first.node.stop());
  node.overlays.publish("office", "job", textField("waiting"));
  const other = await subscriber(worlds, "10.0.0.2");
  const next = await subscriber(worlds, "10.0.0.3");
  assert.deepEqual([values(other.got), values(next.got)], [[], ["waiting"]]);
});
