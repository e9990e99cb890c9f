/**
 * When a publisher stops, each subscriber has all of its events or gets a gap, but never both.
 *
 * @module
 */
import assert from "node:assert/strict";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { count, filtered, picture, Town, town } from "./town.ts";

for (const kind of someOf("slow answers", ["node", "client"] as const)) {
  const subscriberIn = async (lan: Town, busy: { eachMs: number }) => {
    if (kind === "client") await lan.node(lan.host(2));
    return count(await lan[kind](lan.slowed(lan.host(2), busy)), "picture");
  };

  Deno.test(`a ${kind} that answers too slowly for a stopping publisher gets a gap`, async () => {
    const lan = new Town(), publisher = await lan.node(lan.host(1));
    const got = await subscriberIn(lan, { eachMs: 0 });
    await lan.wait(3_000);
    const slow = { delayMsMin: 400, delayMsMax: 400 };
    lan.sim.network.setLink("10.0.0.2", "10.0.0.1", slow);
    for (let n = 0; n < 1_000; n++) town.via(publisher).publish(picture(700));
    await lan.sim.settle(publisher.stop());
    await lan.wait(2_000);
    assert(got.events > 0 && got.events < 1_000, `${got.events}`);
    assert.equal(got.gaps, 1);
  });

  Deno.test(`a busy ${kind} that finds all events of a stopped publisher in its socket gets no gap`, async () => {
    const lan = new Town(), publisher = await lan.node(lan.host(1));
    const busy = { eachMs: 0, untilMs: 0 }, got = await subscriberIn(lan, busy);
    await lan.wait(3_000);
    busy.untilMs = lan.now() + 4_000;
    for (let n = 0; n < 3; n++) town.via(publisher).publish(picture(700));
    await lan.sim.settle(publisher.stop());
    assert.equal(got.events, 0);
    await lan.wait(5_000);
    assert.deepEqual(got, { events: 3, gaps: 0 });
  });
}

scenario(
  "a subscriber that can't answer gets a gap exactly if it lacks a stopped publisher's events",
  async (seed) => {
    const lan = new Town(seed);
    const below = (limit: number) => Math.floor(lan.sim.random.next() * limit);
    lan.sim.network.setConditions({ delayMsMin: 1, delayMsMax: 1 });
    let isMute = false, lossRate = 0;
    const more = (other: number) =>
      seed % 2 ? { seeds: [`10.0.0.${other}`] } : {};
    const publisher = await lan.node(lan.host(1), more(2));
    const host = filtered(lan.host(2), {
      send: (pass, bytes, to) => isMute || pass(bytes, to),
      receive: (pass, bytes, from) =>
        lan.sim.random.next() < lossRate || pass(bytes, from),
    });
    const got = count(await lan.node(host, more(1)), "picture");
    await lan.wait(3_000);
    isMute = true;
    lossRate = below(2) * 0.2;
    const total = 1 + below(12);
    for (let n = 0; n < total; n++) {
      town.via(publisher).publish(picture(below(3_000)));
    }
    await lan.wait(100);
    lossRate = 0;
    await lan.sim.settle(publisher.stop());
    await lan.wait(1_000);
    assert.equal(got.gaps, got.events < total ? 1 : 0);
  },
  { count: 12 },
);
