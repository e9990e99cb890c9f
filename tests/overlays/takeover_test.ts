/**
 * A node takes the place of another one.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  gathered,
  key,
  multicast,
  textField,
  values,
  Worlds,
} from "./worlds.ts";

Deno.test("the only seed finds its subscribers within a round of each restart", async () => {
  await using world = new Worlds();
  const racks = { default: ["10.0.0.1"] };
  const start = (ip: string) =>
    world.node(ip, { ip, port: 6666, symmetric_key: key, racks });
  let seed = await start("10.0.0.1");
  await start("10.0.0.2");
  const { node } = await start("10.0.0.3");
  const received = gathered(node.overlays.subscribe("office", ["chat"]));
  const texts = ["first", "second", "third"];
  await world.sim.advanceAsync(300);
  for (const text of texts) {
    await world.done(seed.node.stop());
    await world.sim.advanceAsync(3_000);
    seed = await start("10.0.0.1");
    await world.sim.advanceAsync(2_100);
    seed.node.overlays.publish("office", "chat", textField(text));
    await world.sim.advanceAsync(100);
  }
  assert.deepEqual(values(received), texts);
});

Deno.test("a node reports the events that went to its clone instead", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const start = async (ip: string) => {
    const place = await world.node(ip, multicast({ member_name: "till" }));
    const received = gathered(
      place.node.overlays.subscribe("office", ["chat"]),
    );
    await world.sim.advanceAsync(300);
    return { ...place, received };
  };
  const first = await start("10.0.0.2");
  await start("10.0.0.3");
  for (const text of ["displaced", "back"]) {
    node.overlays.publish("office", "chat", textField(text));
    await world.sim.advanceAsync(4_000);
  }
  assert.deepEqual(values(first.received), ["back"]);
  assert(first.events.some(({ type }) => type === "digests_missed"));
});
