/**
 * A client whose node starts late or restarts gets a gap if it has missed events, and otherwise none.
 *
 * @module
 */
import assert from "node:assert/strict";
import { count, Town, town } from "./town.ts";

const price = { type: "price" } as const, atOnce = { answer_within: 0 };
const shop = { member_name: "shop" };
const named = { member_name: "display", secret: "its own" };
const nothing = { events: 0, gaps: 0 }, oneGap = { events: 0, gaps: 1 };

/** A client that listens to prices. `restart` replaces its node just after one of its rounds. */
async function listeningClient() {
  const it = new Town(), host = it.host(1);
  const far = await it.node(it.host(2));
  const node = await it.node(host, shop), client = await it.client(host);
  const prices = count(client, "price");
  await it.wait(4_100);
  const restart = async (settings: object = shop) => {
    await it.sim.settle(node.stop());
    return town.via(await it.node(host, settings));
  };
  return { it, host, far: town.via(far), node, client, prices, restart };
}

for (const settings of [{}, shop, { member_name: "another shop" }]) {
  Deno.test(`a client gets one gap for the first events of its next node ${JSON.stringify(settings)}`, async () => {
    const { it, prices, restart } = await listeningClient();
    const next = await restart(settings);
    next.publish(price);
    await it.wait(3_000);
    assert.deepEqual(prices, oneGap);
    next.publish(price);
    await it.wait(100);
    assert.deepEqual(prices, { events: 1, gaps: 1 });
  });
}

for (const others of [0, 1_000]) {
  for (const [type, gaps] of [["price", 1], ["alarm", 0]] as const) {
    Deno.test(`a client with ${others} other types that subscribes to alarms after its next node's ${type} has ${gaps} gaps`, async () => {
      const { it, client, prices, restart } = await listeningClient();
      client.subscribe(Array.from({ length: others }, (_, n) => `other/${n}`));
      await it.wait(2_000);
      (await restart()).publish({ type });
      await it.wait(500);
      const alarms = count(client, "alarm");
      await it.wait(3_000);
      assert.deepEqual([prices, alarms.events], [{ events: 0, gaps }, 0]);
    });
  }
}

Deno.test("a subscription that begins while the node is down gets a gap for another host's event", async () => {
  const { it, host, far, node, client } = await listeningClient();
  await it.sim.settle(node.stop());
  const alarms = count(client, "alarm");
  await it.wait(100);
  far.publish({ type: "alarm" });
  await it.node(host, shop);
  await it.wait(3_000);
  assert.deepEqual(alarms, oneGap);
});

Deno.test("events that wait for a client, or that it doesn't want, cause no gap", async () => {
  const { it, host, far, client, prices, restart } = await listeningClient();
  const neighbour = town.via(await it.client(host));
  (await restart()).publish({ type: "sale" });
  for (const each of [far, neighbour, town.via(client)]) each.publish(price);
  await it.wait(5_000);
  assert.deepEqual(prices, { events: 3, gaps: 0 });
});

Deno.test("new clients of busy nodes get no gap", async () => {
  const it = new Town(), host = it.host(1);
  const nodes = [await it.node(it.host(2)), await it.node(host)];
  await it.wait(1_000);
  for (let ms = 0; ms < 200; ms++) {
    it.at(it.now() + ms, () => town.via(nodes[ms % 2]!).publish(price));
  }
  const slow = it.slowed(host, { eachMs: 30 });
  const early = count(await it.client(slow, atOnce), "price");
  const usual = count(await it.client(host), "price");
  await it.wait(5_000);
  assert.deepEqual([early.gaps, usual.gaps], [0, 0]);
  assert(early.events > 0 && usual.events > 0);
});

for (const by of ["nobody", "neighbour", "node", "far"] as const) {
  Deno.test(`a client that starts before its node learns whether it has missed an event of: ${by}`, async () => {
    const it = new Town(), host = it.host(1);
    const far = await it.node(it.host(2));
    const neighbour = await it.client(host, atOnce);
    await it.wait(300);
    const prices = count(await it.client(host, atOnce), "price");
    await it.wait(100);
    const node = await it.node(host);
    if (by !== "nobody") town.via({ far, neighbour, node }[by]).publish(price);
    await it.wait(5_000);
    assert.deepEqual(prices, by === "nobody" ? nothing : oneGap);
  });
}

Deno.test("a client that starts before its node sends as soon as it has connected", async () => {
  const it = new Town(), host = it.host(1);
  const prices = count(await it.node(it.host(2)), "price");
  const till = await it.client(host, atOnce);
  town.via(till).publish(price);
  await it.wait(500);
  await it.node(host);
  await it.wait(1_550);
  town.via(till).publish(price);
  await it.wait(50);
  assert.equal(prices.events, 2);
});

for (const isMissed of [true, false]) {
  Deno.test(`a named client that restarts before its node, with a new subscription, gets ${isMissed ? "a gap for a later" : "no gap for an earlier"} event`, async () => {
    const it = new Town(), host = it.host(1);
    const far = town.via(await it.node(it.host(2)));
    const node = await it.node(host, shop),
      first = await it.client(host, named);
    count(first, "price");
    await it.wait(3_000);
    // Without the node, the other host doesn't hear the client's goodbye.
    await it.sim.settle(node.stop());
    await it.sim.settle(first.close());
    far.publish({ type: "alarm" });
    await it.wait(100);
    const next = await it.client(host, { ...named, ...atOnce });
    const alarms = count(next, "alarm");
    await it.wait(100);
    if (isMissed) far.publish({ type: "alarm" });
    await it.node(host, shop);
    await it.wait(5_000);
    assert.deepEqual(alarms, isMissed ? oneGap : nothing);
  });
}

Deno.test("a named client's earlier goodbye doesn't hide the gap of a subscription that begins while the node is down", async () => {
  const { it, host, far, node } = await listeningClient();
  const first = await it.client(host, named);
  count(first, "price");
  await it.wait(500);
  await it.sim.settle(first.close());
  const next = await it.client(host, named);
  count(next, "price");
  await it.wait(500);
  await it.sim.settle(node.stop());
  const alarms = count(next, "alarm");
  await it.wait(100);
  far.publish({ type: "alarm" });
  await it.node(host, shop);
  await it.wait(3_000);
  assert.deepEqual(alarms, oneGap);
});
