/**
 * What nodes with `seeds` get of the events that were published before they met their publisher.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connectOverlay } from "../../mod.ts";
import { Cloud, ipOf, listen, publish, symmetric_key, town } from "./cloud.ts";

/** Publishes 1 on host 9, flushes and stops. Returns how long that took, in ms. */
async function runJob(cloud: Cloud, overlay: object = {}) {
  const { sim } = cloud, beganAtMs = sim.clock.nowMs();
  const job = await cloud.start(9, overlay);
  publish(job, 1);
  assert.deepEqual(await sim.settle(town.via(job).flush()), []);
  await cloud.stop(job);
  return sim.clock.nowMs() - beganAtMs;
}

Deno.test("after lagging DNS, a node and its client get a gap, and a warning with the cause", async () => {
  const cloud = new Cloud(), { sim, warnings } = cloud;
  const publisher = await cloud.start(0), node = await cloud.start(1);
  const client = await sim.settle(
    connectOverlay(
      { overlay: "town", symmetric_key },
      { ...sim.host(ipOf(1)), warn: (line) => void warnings.push(line) },
    ),
  );
  const heard = [node, client].map((member) => {
    const got: unknown[] = [], onMissed = () => got.push("gap");
    town.via(member).on("tick", ({ n }) => got.push(n), { onMissed });
    return got;
  });
  await cloud.wait(3_000);
  publish(publisher, 1);
  cloud.list(0, 1);
  await cloud.wait(3_000);
  publish(publisher, 2);
  await cloud.wait(100);
  assert.deepEqual(heard, [["gap", 2], ["gap", 2]]);
  assert.equal(warnings.length, 2);
  for (const line of warnings) assert.match(line, /missed .* had met.*DNS/);
});

Deno.test("devices that start while their hub is down get a gap when it returns", async () => {
  const cloud = new Cloud();
  cloud.list(0);
  const publisher = await cloud.start(1);
  let gaps = 0;
  town.via(await cloud.start(2)).on("tick", () => {}, {
    onMissed: () => gaps++,
  });
  await cloud.wait(3_000);
  publish(publisher);
  await cloud.start(0);
  await cloud.wait(5_000);
  assert.equal(gaps, 1);
});

Deno.test("a rollout under traffic is quiet, although DNS is slow and lists a stopped pod", async () => {
  const cloud = new Cloud();
  cloud.list(0);
  const old = await cloud.start(0);
  await cloud.wait(3_000);
  const dns = cloud.resolver(600, () => ({ addresses: [0, 7].map(ipOf) }));
  const got = listen(await cloud.start(1, {}, { dns }));
  for (let n = 1; n <= 30; n++) {
    publish(old, n);
    await cloud.wait(100);
  }
  assert.deepEqual([got.at(-1), cloud.warnings], [30, []]);
});

const listings = {
  "one of two seeds": [0, 1],
  "the only seed": [0],
  "no seed": [1],
};

for (const [role, listed] of Object.entries(listings)) {
  Deno.test(`a job reaches all nodes while one that is ${role} is busy`, async () => {
    const cloud = new Cloud(), { udp, block } = cloud.blockable(0);
    cloud.list(...listed);
    const heard = [await cloud.start(0, {}, { udp }), await cloud.start(1)].map(
      listen,
    );
    await cloud.wait(3_000);
    block(700);
    await runJob(cloud);
    assert.deepEqual([heard, cloud.warnings], [[[1], [1]], []]);
  });
}

Deno.test("a distant node gets all events of a starting one, in order", async () => {
  const cloud = new Cloud();
  cloud.list(0);
  const heard = [await cloud.start(0), await cloud.start(1)].map(listen);
  await cloud.wait(3_000);
  cloud.sim.network.setConditions({ delayMsMin: 75, delayMsMax: 75 });
  const node = await cloud.start(2), sent = [...Array(12).keys()];
  for (const n of sent) {
    publish(node, n);
    await cloud.wait(100);
  }
  assert.deepEqual([heard, cloud.warnings], [[sent, sent], []]);
});

const restarts = [
  ["at its address", [0, 7], 1],
  ["as a seed", [0, 1, 7], 1],
  ["at another address", [0, 7], 2],
] as const;

for (const [where, listed, nextHost] of restarts) {
  Deno.test(`while a seed is silent, a service that restarts ${where} gets a job's event once`, async () => {
    const cloud = new Cloud();
    cloud.list(...listed);
    await cloud.start(0);
    const service = await cloud.start(1), before = listen(service);
    await cloud.wait(3_000);
    publish(await cloud.start(9), 1);
    await cloud.wait(50);
    await cloud.stop(service);
    await cloud.wait(400);
    const after = listen(await cloud.start(nextHost));
    await cloud.wait(2_000);
    assert.deepEqual([before, after], [[1], []]);
  });
}

Deno.test("a job waits for a second only if one of its seeds is silent", async () => {
  const cloud = new Cloud();
  cloud.list(0, 9);
  listen(await cloud.start(0));
  await cloud.start(1);
  await cloud.wait(3_000);
  const stale = [0, 7].map(ipOf);
  const racks = {
    seeds: undefined,
    ip: ipOf(9),
    port: 6666,
    racks: { default: stale },
  };
  const quarters: number[] = [];
  for (const overlay of [{}, racks, { seeds: stale }]) {
    quarters.push(Math.round(await runJob(cloud, overlay) / 250));
  }
  assert.deepEqual([quarters, cloud.warnings], [[1, 1, 4], []]);
});

Deno.test("all names are looked up at once, for the overlay's address family", async () => {
  const cloud = new Cloud(), asked: string[] = [];
  const lookup = (name: string, _onAnswer: unknown, family?: string) => {
    asked.push(`${name} ${family}`);
    return { [Symbol.dispose]() {} };
  };
  await cloud.start(
    0,
    { seeds: "slow,quick" },
    { dns: { lookup, hosts: lookup } },
  );
  assert.deepEqual(asked, ["slow ipv4", "quick ipv4"]);
});

/** Hosts 0 to 2 run. Host 2 knows the listener on host 1 only through host 0, so it sends envelopes there. */
async function knownThroughHub() {
  const cloud = new Cloud();
  cloud.list(0);
  await cloud.start(0);
  const node = await cloud.start(1), got = listen(node);
  await cloud.wait(3_000);
  const setLoss = (lossRate: number) =>
    cloud.sim.network.setLink(ipOf(1), ipOf(2), { lossRate });
  setLoss(1);
  const publisher = await cloud.start(2);
  await cloud.wait(10_000);
  return { cloud, node, got, publisher, setLoss };
}

Deno.test("a node whose answers never reach the publisher gets its envelopes", async () => {
  const { cloud, got, publisher } = await knownThroughHub();
  publish(publisher, 1);
  await cloud.wait(100);
  assert.deepEqual(got, [1]);
});

Deno.test("while it meets the publisher, a node takes no envelope for a killed one at its address", async () => {
  const { cloud, node, publisher, setLoss } = await knownThroughHub();
  const host = cloud.sim.network.host(ipOf(1));
  host.setInterface("down");
  await cloud.stop(node);
  host.setInterface("up");
  const next = await cloud.start(1, { seeds: [] }), got = listen(next);
  const hasMet = () =>
    next.overlays.members("town").some(({ ip }) => ip === ipOf(2));
  cloud.sim.network.setLink(ipOf(0), ipOf(1), { lossRate: 1 });
  assert(cloud.sim.runUntil(hasMet, 3_000));
  publish(publisher, 1);
  await cloud.wait(10);
  setLoss(0);
  await cloud.wait(6_000);
  publish(publisher, 2);
  await cloud.wait(100);
  assert.deepEqual(got, [2]);
});

Deno.test("a restarted node takes the events that a hub relays at once", async () => {
  const cloud = new Cloud(), { network } = cloud.sim;
  const named = { member_name: "device" };
  cloud.list(0);
  network.setLink(ipOf(1), ipOf(2), { lossRate: 1 });
  network.setLink(ipOf(2), ipOf(1), { lossRate: 1 });
  listen(await cloud.start(0));
  const device = await cloud.start(1, named), publisher = await cloud.start(2);
  listen(device);
  await cloud.wait(10_000);
  await cloud.stop(device);
  const got = listen(await cloud.start(1, named));
  for (const n of [1, 2]) {
    await cloud.wait(600);
    publish(publisher, n);
  }
  await cloud.wait(100);
  assert.deepEqual(got, [1, 2]);
});
