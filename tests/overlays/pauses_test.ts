/**
 * A subscriber that is behind keeps the frames that the group carries for others, so it needs few copies of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import { count, filtered, picture, Town, town } from "./town.ts";
import { someOf } from "../support/sim_scenario.ts";

for (const kind of someOf("pauses", ["node", "client"] as const)) {
  Deno.test(`one pause of a ${kind} doesn't congest a narrow link`, async () => {
    const lan = new Town(), busy = { eachMs: 0, untilMs: 0 };
    const bus = town.via(await lan.node(lan.narrowed(lan.host(1), 300, 1)));
    let delayMs = Infinity;
    town.via(await lan.node(lan.host(2))).on("picture", ({ n }) => {
      delayMs = lan.now() - n!;
    });
    if (kind === "client") await lan.node(lan.host(3));
    const got = count(
      await lan[kind](lan.slowed(lan.host(3), busy)),
      "picture",
    );
    await lan.wait(2_500);
    for (let tick = 0; tick < 120; tick++) {
      if (tick === 10) busy.untilMs = lan.now() + 3_000;
      for (let n = 0; n < 5; n++) bus.publish(picture(1_000, lan.now()));
      await lan.wait(100);
    }
    assert(delayMs < 300, `${delayMs} ms`);
    await lan.wait(300);
    assert.deepEqual(got, { events: 600, gaps: 0 });
  });
}

Deno.test("a node's own client doesn't make it exceed another subscriber's window", async () => {
  const lan = new Town();
  let sent = 0;
  const host = filtered(lan.host(1), {
    send(pass, bytes, to) {
      if (bytes.length > 700 && !to.address.startsWith("127.")) sent++;
      pass(bytes, to);
    },
  });
  const bus = town.via(await lan.node(host)), busy = { eachMs: 0, untilMs: 0 };
  const near = count(await lan.client(lan.host(1)), "picture");
  count(await lan.node(lan.slowed(lan.host(2), busy)), "picture");
  await lan.wait(2_500);
  busy.untilMs = lan.now() + 1_000;
  sent = 0;
  for (let n = 0; n < 300; n++) bus.publish(picture(800));
  await lan.wait(900);
  assert.equal(near.events, 300);
  assert(sent <= 64, `${sent} packets`);
});

Deno.test("frames for others leave room in a paused client's socket for the gap of a stopping publisher", async () => {
  const lan = new Town(), publisher = await lan.node(lan.host(1));
  const healthy = count(await lan.node(lan.host(2)), "picture");
  await lan.node(lan.host(3));
  // Linux buffers about 90 packets for a socket.
  const socket: (() => void)[] = [];
  let isPaused = false;
  const host = filtered(lan.host(3), {
    receive(pass, bytes, from) {
      if (!isPaused) pass(bytes, from);
      else if (socket.length < 90) socket.push(() => pass(bytes, from));
    },
  });
  const got = count(await lan.client(host), "picture");
  await lan.wait(3_000);
  isPaused = true;
  for (let n = 0; n < 300; n++) {
    town.via(publisher).publish(picture(700));
    await lan.wait(2);
  }
  await lan.sim.settle(publisher.stop());
  await lan.wait(100);
  isPaused = false;
  for (const read of socket) read();
  await lan.wait(1_000);
  assert.deepEqual(healthy, { events: 300, gaps: 0 });
  assert(got.events < 300, `${got.events}`);
  assert.equal(got.gaps, 1);
});
