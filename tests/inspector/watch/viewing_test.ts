import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/inspector/watch/frame.ts";
import { missedRowsMax } from "../../../src/inspector/watch/viewing.ts";
import { type AnyRef, pool } from "../../../src/otp/mod.ts";
import { isFullRun } from "../../support/sim_scenario.ts";
import { frameOf, inspected, lamp, traceOf } from "./viewers.ts";

const boom = new Error("the bulb broke");

Deno.test("a slow viewer gets the current state in a single frame", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const slow = at.hub.open();
  await slow.next();
  const before = at.idAt("hall");
  for (let second = 0; second < 60; second++) {
    at.at("hall").send({ type: "press" });
    await at.pass(1_000);
  }
  at.at("hall").send({ type: "boom", error: boom });
  await at.pass(1_000);
  at.at("hall").send({ type: "press" });
  const next = frameOf(slow);
  await at.pass(100);
  const frame = await next;
  assert.deepEqual(
    frame.rows?.map(({ name, value }) => [name, value]),
    [["root", "supervising"], ["hall", "on"]],
  );
  assert.deepEqual(frame.gone, [before]);
  assert.equal(traceOf(frame.lifecycle), "!hall ~hall +hall");
});

Deno.test("a viewer that missed too many rows gets all rows", async () => {
  using at = inspected([{ id: "lamps", logic: pool({ logic: lamp }) }]);
  const slow = at.hub.open();
  await slow.next();
  const poolRef = at.at("lamps");
  for (let member = 0; member <= missedRowsMax; member++) {
    const id = `${member}`;
    poolRef.send({ type: "pool.start", id, input: undefined });
    if (member % 100 > 0) poolRef.send({ type: "pool.stop", id });
    if (member % 1_000 === 0) await at.pass(100);
  }
  await at.pass(100);
  assert(slow.waiting < 1_000, `${slow.waiting}`);
  const next = frameOf(slow);
  await at.pass(100);
  const { all = [], rows, gone } = await next;
  assert.deepEqual([rows, gone], [undefined, undefined]);
  assert.equal(all.length, at.hub.watched);
  assert.equal(all.length, missedRowsMax / 100 + 1 + 2);
});

Deno.test("the first frame has the state at the time when it is read", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const slow = at.hub.open();
  at.at("hall").send({ type: "press" });
  await at.pass(1_000);
  const frame = await frameOf(slow);
  assert.deepEqual(frame.all?.map(({ value }) => value), ["supervising", "on"]);
  assert.equal(frame.rows, undefined);
});

Deno.test("a viewer gets at most one frame in 100 ms", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const viewer = at.connect();
  await at.pass(0);
  viewer.take();
  for (let press = 0; press < 1_000; press++) {
    at.at("hall").send({ type: "press" });
    await at.pass(1);
  }
  const times = viewer.take().map(({ atMs }) => atMs);
  assert.equal(times.length, 10);
  assert(times.every((atMs, at) => at === 0 || atMs - times[at - 1]! >= 100));
});

Deno.test("an actor is read once for all viewers", async () => {
  const reads: number[] = [];
  for (const viewers of [1, 2, 5]) {
    using at = inspected([{ id: "hall", logic: lamp }]);
    const readers = Array.from({ length: viewers }, () => at.connect());
    await at.pass(1_000);
    for (const viewer of readers) viewer.take();
    const hall = at.at("hall");
    hall.send({ type: "press" });
    const seen = countReads(hall);
    await at.pass(100);
    reads.push(seen());
    for (const viewer of readers) {
      assert.equal(viewer.take()[0]?.rows?.[0]?.value, "on");
    }
  }
  assert.deepEqual(reads, [1, 1, 1]);
});

Deno.test("facts are collected at most once a second, and sent when they changed", async () => {
  let calls = 0;
  let facts: NodeFacts = { overlays: [], topologies: [], connections: [] };
  using at = inspected([{ id: "hall", logic: lamp }], {
    facts() {
      calls++;
      if (calls === 3) throw new Error("not now");
      return facts;
    },
  });
  const viewer = at.connect();
  await at.pass(10_000);
  assert.deepEqual(viewer.take().map(({ facts }) => facts), [facts]);
  assert(calls > 5 && calls <= 11, `${calls}`);
  facts = { ...facts, topologies: [{ name: "gossip", peers: [] }] };
  viewer.viewing.configure({ facts: false });
  await at.pass(10_000);
  assert.deepEqual(viewer.take(), []);
  viewer.viewing.configure({ facts: true });
  await at.pass(1_000);
  assert.deepEqual(viewer.take().map(({ facts }) => facts), [facts]);
});

Deno.test("long lists of facts are updated less often than short ones", async () => {
  const updatesWithin10s = async (count: number): Promise<number> => {
    let updates = 0;
    using at = inspected([{ id: "hall", logic: lamp }], {
      facts() {
        updates++;
        const connections = Array(count).fill({ node: "a@h", about: {} });
        return { overlays: [], topologies: [], connections };
      },
    });
    at.connect();
    await at.pass(9_900);
    return updates;
  };
  assert.equal(await updatesWithin10s(0), 10);
  assert.equal(await updatesWithin10s(100), 10);
  assert.equal(await updatesWithin10s(2_500), 5);
  assert.equal(await updatesWithin10s(5_000), 3);
});

Deno.test("a hub doesn't grow during a long time of changes", async () => {
  const seconds = isFullRun ? 3_600 : 1_200;
  using at = inspected([
    { id: "hall", logic: lamp },
    { id: "lamps", logic: pool({ logic: lamp }) },
  ], {});
  const viewer = at.connect();
  const [idle, slow] = [at.hub.open(), at.hub.open()];
  await slow.next();
  idle.configure({ selected: at.idAt("hall") });
  const poolRef = at.at("lamps");
  let frames = 0;
  let idleMost = 0;
  for (let second = 0; second < seconds; second++) {
    const id = `${second}`;
    poolRef.send({ type: "pool.start", id, input: undefined });
    poolRef.send({ type: "pool.send", id, event: { type: "press" } });
    poolRef.send({ type: "pool.stop", id: `${second - 10}` });
    at.at("hall").send({ type: "press" });
    if (second % 60 === 59) at.at("hall").send({ type: "boom", error: boom });
    await at.pass(1_000);
    if (second % 600 === 0) {
      const next = slow.next();
      await at.pass(100);
      await next;
    }
    frames += viewer.take().length;
    idleMost = Math.max(idleMost, idle.waiting);
  }
  assert(frames >= seconds);
  assert.equal(at.hub.watched, 3 + 10);
  assert(idleMost <= 200, `${idleMost}`);
  assert(slow.waiting < 600 * 2 + 200, `${slow.waiting}`);
  for (const viewing of [viewer.viewing, idle, slow]) viewing.close();
  assert.equal(at.hub.watched, 0);
});

Deno.test("closing a hub disconnects its viewers", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const viewer = at.connect();
  await at.pass(0);
  at.hub.close();
  await viewer.over;
  assert.equal(await viewer.viewing.next(), undefined);
  assert.equal(await at.hub.open().next(), undefined);
  assert.deepEqual([at.hub.viewers, at.hub.watched], [0, 0]);
  assert.equal(at.clock.timersWaiting, 0);
});

Deno.test("calling next() twice without waiting throws", async () => {
  using at = inspected([]);
  const viewing = at.hub.open();
  await viewing.next();
  const waiting = viewing.next();
  assert.throws(() => viewing.next());
  viewing.close();
  assert.equal(await waiting, undefined);
});

/** Counts how often an actor's snapshot is read. */
function countReads(ref: AnyRef): () => number {
  let reads = 0;
  const { getSnapshot } = ref;
  ref.getSnapshot = () => {
    reads++;
    return getSnapshot.call(ref);
  };
  return () => reads;
}
