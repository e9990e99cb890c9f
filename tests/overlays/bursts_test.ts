/**
 * Publishers and listeners that never pause.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay, startNode } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { multicast, Worlds } from "./worlds.ts";

const office = defineOverlay("office");

Deno.test("a flush after each thousand events lets the publisher's own listeners keep up", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const bus = office.via(node);
  let received = 0;
  bus.on("row", () => received++);
  await world.sim.advanceAsync(300);
  const publishAll = async () => {
    for (let n = 1; n <= 5_000; n++) {
      bus.publish({ type: "row" });
      if (n % 1_000 === 0) await bus.flush();
    }
  };
  await world.done(publishAll());
  assert.equal(received, 5_000);
});

Deno.test("a loop that flushes lets timers run when nobody subscribes", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const bus = office.via(node);
  await world.sim.advanceAsync(300);
  let hasFired = false;
  world.sim.clock.setTimeout(() => hasFired = true, 1);
  const publishUntilFired = async () => {
    for (let n = 0; n < 100 && !hasFired; n++) {
      bus.publish({ type: "row" });
      await bus.flush();
    }
    return hasFired;
  };
  assert(await world.done(publishUntilFired()));
});

Deno.test("a listener that replies gets all of a burst that a lost packet has held back", async () => {
  await using world = new Worlds();
  const one = office.via((await world.node("10.0.0.1", multicast())).node);
  const other = office.via((await world.node("10.0.0.2", multicast())).node);
  const { sim } = world;
  const publish = (count: number) => {
    for (let n = 0; n < count; n++) one.publish({ type: "ask" });
  };
  let received = 0;
  other.on("ask", () => {
    received++;
    other.publish({ type: "reply" });
  });
  await sim.advanceAsync(300);
  const link = { delayMsMin: 20, delayMsMax: 20 };
  sim.network.setConditions(link);
  // Opens the window, so that the whole burst follows the lost packet.
  publish(12_000);
  await sim.advanceAsync(500);
  sim.network.setConditions({ ...link, lossRate: 1 });
  publish(1);
  await sim.advanceAsync(1);
  sim.network.setConditions({ ...link, lossRate: 0 });
  publish(6_000);
  await sim.advanceAsync(500);
  assert.equal(received, 18_001);
});

Deno.test("a node's flush takes a round trip, also right after another one", async () => {
  await using world = new Worlds();
  const one = office.via((await world.node("10.0.0.1", multicast())).node);
  const other = office.via((await world.node("10.0.0.2", multicast())).node);
  other.on("row", () => {});
  await world.sim.advanceAsync(300);
  const { clock } = world.sim;
  const timeOfAll = async () => {
    const startMs = clock.nowMs();
    for (let n = 0; n < 20; n++) {
      one.publish({ type: "row", text: "x".repeat(200 * n) });
      await one.flush();
    }
    return clock.nowMs() - startMs;
  };
  const tookMs = await world.done(timeOfAll());
  assert(tookMs <= 20 * 3, `${tookMs} ms`);
});

scenario("bursts and their replies arrive whole and in order", async (seed) => {
  const sim = simulation({ seed });
  const below = (limit: number) => Math.floor(sim.random.next() * limit);
  const start = async (address: string) => {
    const settings = { topologies: {}, overlays: { office: multicast() } };
    return office.via(await sim.settle(startNode(settings, sim.host(address))));
  };
  const one = await start("10.0.0.1"), other = await start("10.0.0.2");
  const replies: unknown[] = [];
  other.on("ask", ({ n }) => other.publish({ type: "reply", n }));
  one.on("reply", ({ n }) => replies.push(n));
  await sim.advanceAsync(300);
  const delayMs = 1 + below(25);
  let asked = 0;
  const ask = (count: number, lossRate: number) => {
    const link = { delayMsMin: delayMs, delayMsMax: delayMs, lossRate };
    sim.network.setConditions(link);
    while (count-- > 0) one.publish({ type: "ask", n: asked++ });
  };
  for (let round = 0; round < (isFullRun ? 3 : 1); round++) {
    // If this packet is lost, it holds back the whole burst.
    ask(1, below(2));
    await sim.advanceAsync(1);
    ask(4_000 + below(8_000), below(4) === 0 ? 0.02 : 0);
    await sim.settle(one.flush());
    await sim.advanceAsync(100);
    await sim.settle(other.flush());
  }
  await sim.advanceAsync(100);
  assert.equal(replies.length, asked);
  assert(replies.every((n, index) => n === index));
}, { count: 12 });
