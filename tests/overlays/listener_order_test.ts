import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { Subscribers } from "../../src/overlays/subscription.ts";
import { simulation } from "../../src/sim/mod.ts";
import { Lan, listen, range } from "./listeners_trial/lan.ts";

async function loneNode() {
  const lan = Object.assign(new Lan(1), { form: "name" as const }),
    node = await lan.node(1);
  await lan.wait(500);
  const publish = (type: string, count: number) =>
    range(count).forEach((n) => node.bus.publish({ type, n }));
  return { ...node, wait: lan.wait, publish };
}

async function microtasks(count: number) {
  while (count-- > 0) await undefined;
}

for (const before of [0, 1_100]) {
  Deno.test(`code that awaits one event gets only that, after ${before} events of another listener`, async () => {
    const node = await loneNode(), ticks = listen(node, "tick");
    const first = Promise.withResolvers<number>(), ticksAtJobs: number[] = [];
    const { unsubscribe } = node.bus.on(
      "job",
      () => first.resolve(ticksAtJobs.push(ticks.length)),
    );
    first.promise.then(unsubscribe);
    node.publish("tick", before);
    node.publish("job", 5);
    await microtasks(3_000);
    await node.wait(10);
    assert.deepEqual(ticksAtJobs, [before]);
  });
}

Deno.test("an overflow becomes one gap, and only for its listener", async () => {
  const sim = simulation({ seed: 1 }), { clock } = sim, dropped: string[] = [];
  const subscribers = new Subscribers({
    clock,
    startSeconds: 1,
    dropped: ({ id }) => void dropped.push(id),
    warn: assert.fail,
  });
  const eventOf = (type: string, id: string) => ({
    type,
    id,
    fields: [],
    payload: new Uint8Array(0),
  });
  const marks = { gap: eventOf("", "gap"), end: eventOf("", "end") };
  const [ticks, jobs] = ["tick", "job"].map((type) => {
    const ids: string[] = [];
    subscribers.add(new Set([type]), () => {}).listen(
      ({ id }) => ids.push(id),
      marks,
    );
    return ids;
  });
  subscribers.push(eventOf("job", "0"));
  for (const n of range(4_100)) subscribers.push(eventOf("tick", `${n}`));
  await sim.advanceAsync(100);
  assert.deepEqual(
    [ticks, jobs],
    [["gap", ...range(4_097, 3).map(String)], ["0"]],
  );
  assert.deepEqual(dropped, ["0", "1", "2"]);
});

Deno.test("a pause begins the count of all listeners again, and a stop ends it", async () => {
  const node = await loneNode(),
    ticks = listen(node, "tick"),
    jobs = listen(node, "job");
  node.publish("job", 1_000);
  node.publish("tick", 1_024);
  await node.wait(10);
  node.publish("job", 2_000);
  await microtasks(3_000);
  assert.deepEqual([ticks.length, jobs.length], [1_024, 1_000 + 1_023]);
  await node.run.node!.stop();
  assert.equal(jobs.length, 3_000);
});

Deno.test("each listener runs in the async context of its subscription", async () => {
  const { bus, publish, wait } = await loneNode();
  const storage = new AsyncLocalStorage<string>(), seen: unknown[] = [];
  for (const name of ["a", "b"]) {
    storage.run(name, () => bus.on("job", () => seen.push(storage.getStore())));
  }
  storage.run("publisher", () => publish("job", 1));
  await wait(10);
  assert.deepEqual(seen, ["a", "b"]);
});

Deno.test("what a listener publishes during a burst has room to wait behind it", async () => {
  const node = await loneNode(), items = listen(node, "item");
  node.bus.on("order", async () => {
    await microtasks(1);
    node.publish("item", 5);
  });
  node.publish("order", 1_000);
  await microtasks(3_000);
  await node.wait(100);
  assert.deepEqual([items.length, node.run.warnings], [5_000, []]);
  const stalled = node.run.node!.overlays.subscribe("bus", ["item"]);
  node.publish("item", 4_100);
  assert.equal(stalled.dropped, 4);
});

Deno.test("what several listeners relay during a burst reaches a listener and a loop", async () => {
  const node = await loneNode(), items = listen(node, "item");
  const loop = node.run.node!.overlays.subscribe("bus", ["item"]);
  const looped = Array.fromAsync(loop);
  range(3).forEach(() => node.bus.on("order", () => node.publish("item", 1)));
  node.publish("order", 4_000);
  for (const _turn of range(3)) {
    await microtasks(15_000);
    await node.wait(10);
  }
  loop.close();
  assert.deepEqual([items.length, (await looped).length], [12_000, 12_000]);
});

Deno.test("large events that a listener publishes during a burst have more room too", async () => {
  const node = await loneNode(), files = listen(node, "file");
  const file = { type: "file", n: 0, text: "x".repeat(1_000_000) };
  node.bus.on("order", () => void node.bus.publish(file));
  node.publish("order", 55);
  await microtasks(200);
  assert.deepEqual(files, Array(55).fill(0));
});

Deno.test("a listener that has unsubscribed adds no room to the queues of others", async () => {
  const node = await loneNode();
  const stalled = node.run.node!.overlays.subscribe("bus", ["item"]);
  node.bus.on("order", () => node.publish("item", 9_000));
  node.bus.on("order", () => {}).unsubscribe();
  node.publish("order", 1);
  await node.wait(100);
  assert.equal(stalled.dropped, 9_000 - 2 * 4_096);
});
