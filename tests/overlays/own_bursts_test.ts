/**
 * A burst reaches the publisher's own listeners as it reaches those of other members.
 *
 * @module
 */
import assert from "node:assert/strict";
import { count, picture, Town, town } from "./town.ts";

for (const kind of ["node", "client"] as const) {
  const start = async () => {
    const lan = new Town(), node = await lan.node(lan.host(1));
    const member = kind === "node" ? node : await lan.client(lan.host(1));
    return { lan, member, bus: town.via(member) };
  };

  Deno.test(`a ${kind}'s own listener gets bursts that are longer than its queue`, async () => {
    const { lan, member, bus } = await start(), got = count(member, "price");
    await lan.wait(1_000);
    for (let n = 1; n <= 14_000; n++) {
      bus.publish({ type: "price", n });
      if (n === 5_000) await Promise.resolve();
    }
    await lan.wait(500);
    assert.deepEqual(got, { events: 14_000, gaps: 0 });
  });
}

Deno.test("a waiting loop gets its node's burst, and one that has stalled keeps only the latest events", async () => {
  const lan = new Town(), node = await lan.node(lan.host(1));
  const subscribe = () => node.overlays.subscribe("town", ["price"]);
  const reading = subscribe(), stalled = subscribe();
  const all = Array.fromAsync(reading),
    first = stalled[Symbol.asyncIterator]().next();
  town.via(node).publish({ type: "price" });
  await first;
  await lan.wait(10);
  for (let n = 0; n < 5_000; n++) town.via(node).publish({ type: "price" });
  await lan.sim.settle(node.stop());
  assert.equal((await all).length, 5_001);
  assert.equal(stalled.dropped, 5_000 - 4_096);
});

Deno.test("publish refuses an event for which its own listener has no room", async () => {
  const lan = new Town(), node = await lan.node(lan.host(1));
  const got = count(node, "picture"), event = picture(1_000_000);
  await lan.wait(1_000);
  let accepted = 0;
  assert.throws(() => {
    for (; accepted < 60; accepted++) town.via(node).publish(event);
  }, { name: "OverlayError", reason: "queue_full" });
  assert.equal(accepted, 50);
  await lan.wait(100);
  town.via(node).publish(event);
  await lan.wait(100);
  assert.deepEqual(got, { events: 51, gaps: 0 });
});

Deno.test("the payload that a loop yields shares its memory with no other event", async () => {
  const lan = new Town();
  const nodes = [await lan.node(lan.host(1)), await lan.node(lan.host(2))];
  const loops = nodes.map((node) =>
    Array.fromAsync(node.overlays.subscribe("town", ["price"]))
  );
  await lan.wait(1_000);
  for (let n = 0; n < 3; n++) town.via(nodes[0]!).publish({ type: "price", n });
  await lan.wait(100);
  for (const node of nodes) await lan.sim.settle(node.stop());
  const events = (await Promise.all(loops)).flat();
  assert.equal(events.length, 6);
  for (const { payload } of events) {
    assert.equal(payload.buffer.byteLength, payload.length);
  }
});
