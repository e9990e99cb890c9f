/**
 * Events of many packets: how the bridge passes them on, and that a weak subscriber doesn't delay the others.
 *
 * @module
 */
import assert from "node:assert/strict";
import { copyOf } from "../../src/wire/pool.ts";
import { count, filtered, picture, Town, town } from "./town.ts";

/** A publisher, and a client that listens on another host. */
async function bridged() {
  const it = new Town(), camera = town.via(await it.node(it.host(1)));
  await it.node(it.host(2));
  const pictures = count(await it.client(it.host(2)), "picture");
  await it.wait(2_500);
  return { it, camera, pictures };
}

for (const [bytes, datagramsMax] of [[10_000, 4], [100_000, 20]] as const) {
  Deno.test(`a node passes ${bytes} bytes to its client in fewer than ${datagramsMax} datagrams`, async () => {
    const { it, camera, pictures } = await bridged();
    let datagrams = 0;
    it.sim.network.watch(({ what, from }) => {
      if (what === "sent" && from.port === 20_599) datagrams++;
    });
    for (let n = 0; n < 10; n++) {
      camera.publish(picture(bytes));
      await it.wait(50);
    }
    assert.equal(pictures.events, 10);
    assert(datagrams < 10 * datagramsMax, `${datagrams} for ten events`);
  });
}

Deno.test("a client gets an event as soon as its node has all packets, in any order", async () => {
  const { it, camera, pictures } = await bridged(), { network } = it.sim;
  for (let n = 1; n <= 40; n++) {
    const reorderRate = n % 4 * 0.2;
    network.setConditions({ reorderRate, reorderMsMax: 5, duplicateRate: 0.1 });
    camera.publish(picture(300 * n));
    await it.wait(0);
    network.partition([["10.0.0.1"]]);
    await it.wait(8);
    assert.equal(pictures.events, n);
    network.heal();
    await it.wait(300);
  }
});

Deno.test("packets take little of the pools that a program's small byte strings keep alive", async () => {
  const it = new Town(), camera = town.via(await it.node(it.host(1)));
  const pools = new Set<ArrayBufferLike>();
  town.via(await it.node(it.host(2))).on("picture", () => {
    pools.add(copyOf(new Uint8Array(16), 0, 16).buffer);
  });
  await it.wait(2_500);
  for (let n = 0; n < 60; n++) {
    camera.publish(picture(20_000));
    await it.wait(20);
  }
  const bytes = [...pools].reduce((sum, pool) => sum + pool.byteLength, 0);
  assert(bytes > 0 && bytes <= 60 * 2_000, `60 strings keep ${bytes} bytes`);
});

Deno.test("a subscriber waits neither for a paused client nor for a slow one", async () => {
  const it = new Town(), busy = { untilMs: 0, eachMs: 0 };
  const camera = town.via(await it.node(it.narrowed(it.host(1), 300)));
  const delaysMs: number[] = [];
  town.via(await it.node(it.host(2)))
    .on("picture", ({ n }) => void delaysMs.push(it.now() - n!));
  await it.node(it.host(3));
  count(await it.client(it.slowed(it.host(3), busy)), "picture");
  await it.wait(2_500);
  async function check(events: number, firstBytes: number, limitMs: number) {
    for (let n = 0; n < events; n++) {
      camera.publish(picture(n === 0 ? firstBytes : 2_000, it.now()));
      await it.wait(20);
    }
    assert.equal(delaysMs.length, events);
    const longestMs = Math.max(...delaysMs.splice(0));
    assert(longestMs <= limitMs, `a delay of ${longestMs} ms`);
  }
  busy.untilMs = it.now() + 3_000;
  await check(220, 0, 160);
  busy.eachMs = 50;
  await check(100, 400_000, 800);
});

Deno.test("a distant subscriber doesn't wait for one that loses a fifth of its packets", async () => {
  const it = new Town(), busy = { untilMs: 0, eachMs: 0 };
  const distant = (host: number, lossRate: number) =>
    filtered(it.host(host), {
      receive(pass, bytes, from) {
        if (it.sim.random.next() < lossRate) return;
        it.at(it.now() + 80, () => pass(bytes, from));
      },
    });
  const camera = town.via(await it.node(it.narrowed(it.host(1), 50)));
  let latestAtMs = 0;
  town.via(await it.node(distant(2, 0)))
    .on("picture", ({ n }) => void (latestAtMs = n!));
  count(await it.node(it.slowed(distant(3, 0.2), busy)), "picture");
  await it.wait(4_000);
  it.at(it.now() + 200, () => busy.untilMs = it.now() + 900);
  for (let n = 0; n < 20; n++) {
    camera.publish(picture(200_000, it.now()));
    for (let step = 0; step < 5; step++) {
      it.sim.advance(100);
      await it.wait(0);
    }
  }
  const ageMs = it.now() - latestAtMs;
  assert(ageMs <= 2_500, `the latest picture is ${ageMs} ms old`);
});
