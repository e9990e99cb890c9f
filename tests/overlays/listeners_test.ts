import assert from "node:assert/strict";
import {
  connectOverlay,
  defineOverlay,
  fromOverlay,
  type Node,
  type OverlayClient,
  startNode,
} from "rookery";
import { simulation } from "rookery/sim";
import * as v from "valibot";
import { createActor, fromCallback, setup } from "xstate";
import { FirstSeconds } from "../../src/overlays/first_seconds.ts";
import { subscriptionOf } from "../../src/protocol/overlay/patterns.ts";
import { eventIds, hear } from "../../src/statecharts/heard.ts";
import { countedId, seriesOf } from "../../src/wire/gossiperl/batch.ts";
import { Run } from "./listeners_trial/run.ts";
import { key, multicast } from "./worlds.ts";

const bus = defineOverlay("bus");

function network() {
  const sim = simulation({ seed: 1 }), warnings: string[] = [];
  const world = (n: number) => ({
    ...sim.host(`10.0.0.${n}`),
    warn: (line: string) => void warnings.push(line),
  });
  return {
    sim,
    warnings,
    wait: (ms = 500) => sim.advanceAsync(ms),
    box: (n: number) =>
      sim.settle(startNode({
        name: `box${n}`,
        distribution: { cookie: key },
        overlays: { bus: multicast({ member_name: `box${n}` }) },
      }, world(n))),
    client: (n: number) =>
      sim.settle(connectOverlay({ port: 6667, symmetric_key: key }, world(n))),
    async kill(node: Node, n: number) {
      sim.network.host(`10.0.0.${n}`).kill();
      await sim.settle(node.stop());
    },
  };
}

function listen(member: Node | OverlayClient, ...types: string[]) {
  const got: string[] = [];
  bus.via(member).on(types, ({ type }) => got.push(type), {
    onMissed: () => got.push("gap"),
  });
  return got;
}

function publish(node: Node, ...types: string[]) {
  for (const type of types) bus.via(node).publish({ type });
}

Deno.test("overlapping wildcards bring each event once, and others don't travel", async () => {
  const { box, client, wait, warnings } = network();
  const door = await box(1), hub = await box(2), unsent: string[] = [];
  door.events.subscribe((it) =>
    it.type === "digest_dropped" && unsent.push(it.digest)
  );
  const lists = [door, hub, await client(1), await client(2)]
    .map((member) => listen(member, "a.*", "a.x.*", "a.x"));
  // Here, `*` is an ordinary type.
  hub.overlays.subscribe("bus", ["*"]);
  await wait(6_000);
  publish(door, "a", "ab", "a.x", "b.a", "a.x.y");
  await wait();
  for (const got of lists) assert.deepEqual(got, ["a", "a.x", "a.x.y"]);
  assert.deepEqual(unsent, ["ab", "b.a"]);
  assert.doesNotMatch(warnings.join(), /wildcard/i);
});

Deno.test("a pattern of MQTT or NATS gets one warning, and stays an ordinary type", async () => {
  const { box, client, wait, warnings } = network();
  const node = await box(1);
  let reports = 0;
  node.events.subscribe(({ type }) => type === "overlay_warning" && reports++);
  const lists = [
    listen(node, "a/#"),
    listen(node, "a/#"),
    listen(await client(1), "b.>"),
  ];
  await wait();
  publish(node, "a/x", "a/#", "b.x");
  await wait();
  assert.deepEqual([lists, reports], [[["a/#"], ["a/#"], []], 1]);
  assert.deepEqual(warnings.join().match(/as in "\S+"/g), [
    'as in "a.*"',
    'as in "b.*"',
  ]);
});

Deno.test("an invalid type is reported once, unless it is listed", async () => {
  const { box, wait } = network();
  const node = await box(1);
  const accepts = v.object({ type: v.string(), n: v.number() });
  let reports = 0;
  node.events.subscribe(({ type }) => type === "listener_failed" && reports++);
  defineOverlay("bus", { accepts }).via(node).on(["*", "listed"], () => {});
  const counts = [];
  for (const type of ["new", "new", "listed", "listed"]) {
    publish(node, type);
    await wait(2_000);
    counts.push(reports);
  }
  assert.deepEqual(counts, [1, 1, 2, 3]);
});

Deno.test("a transition from a wildcard to one of its types is reported", async () => {
  const { box, wait, warnings } = network();
  const actors = {
    all: fromOverlay(bus, ["a.*"]),
    one: fromOverlay(bus, ["a.x"]),
  };
  (await box(1)).spawn(
    "screen",
    setup({ actors }).createMachine({
      initial: "all",
      states: {
        all: { invoke: { src: "all" }, after: { 10: "one" } },
        one: { invoke: { src: "one" } },
      },
    }),
  );
  await wait();
  assert.match(warnings.join(), /restarted fromOverlay for "a\.\*"/);
});

Deno.test("a listener gets a gap if another has taken its backlog, but none in a first run", async () => {
  const { box, wait, kill } = network();
  const door = await box(1), runs = [];
  for (let run = 0; run < 2; run++) {
    const hub = await box(2), logger = listen(hub, "*");
    await wait();
    publish(door, "a.new");
    await wait();
    runs.push([logger, listen(hub, "a.*"), listen(hub, "b")]);
    await wait();
    await kill(hub, 2);
    publish(door, "a.old");
  }
  assert.deepEqual(runs, [
    [["a.new"], [], []],
    [["a.old", "a.new"], ["gap"], []],
  ]);
});

Deno.test("a late listener that listens again needs no second gap, and none is late for ever", () => {
  const sim = simulation({ seed: 1 }), types = [subscriptionOf("*")];
  const start = new FirstSeconds(sim.clock, 20);
  start.ended(types);
  start.hasGap = true;
  assert(start.began(types));
  start.ended(types);
  assert.deepEqual([start.began(types), start.began(types)], [false, true]);
  sim.advance(20_000);
  assert(!start.began(types));
});

Deno.test("a singleton that starts afresh after a failover gets one gap, even if it crashes on that", async () => {
  const { sim, box, wait } = network();
  const log: (number | string)[] = [];
  const actors = { bus: fromOverlay(bus, ["a", "rookery.missed"]) };
  const crash = () => {
    log.push("gap");
    throw new Error("on purpose");
  };
  for (const n of [1, 2]) {
    const machine = setup({ actors }).createMachine({
      entry: () => log.push(n),
      invoke: { src: "bus" },
      on: { "rookery.missed": { actions: crash } },
    });
    (await box(n)).host("alarm", machine, { store: false, singleton: "main" });
  }
  await wait(6_000);
  const home = Number(log[0]);
  sim.network.partition([[`10.0.0.${home}`]]);
  await wait(30_000);
  assert.deepEqual(log, [home, 3 - home, "gap", 3 - home]);
});

Deno.test("after a deployment that missed nothing, a late listener gets a gap only for events that it lacks", async () => {
  const { sim, box, wait } = network();
  const door = await box(1);
  for (const gaps of [[], ["gap"]]) {
    const hub = await box(2), logger = listen(hub, "a", "b");
    await wait(3_000);
    publish(door, "a");
    await wait();
    const late = [listen(hub, "a"), listen(hub, "b")];
    publish(door, "a", "b");
    await wait();
    assert.deepEqual(logger, ["a", "a", "b"]);
    assert.deepEqual(late, [[...gaps, "a"], ["b"]]);
    await sim.settle(hub.stop());
    await wait();
  }
});

Deno.test("a restored position skips older events of the latest 256 publishers", () => {
  const logic = fromCallback(() => {});
  const takes = (feed: unknown, publisher: number, count: number) => {
    const event = {}, uuid = "00000000-0000-4000-8000-000000000000";
    eventIds.set(event, countedId(seriesOf(uuid, publisher), count));
    return hear(feed as never, event);
  };
  const first = createActor(logic), empty = first.getSnapshot();
  assert(hear(first as never, {}));
  assert.equal(
    first.getSnapshot(),
    empty,
    "without skipOlder, nothing is stored",
  );
  for (let n = 0; n <= 256; n++) assert(takes(first, n, 16));
  assert(takes(first, 1, 9), "backlogs come type by type");
  const next = createActor(logic, { snapshot: first.getPersistedSnapshot() });
  assert.deepEqual([10, 16, 17].map((n) => takes(next, 1, n)), [
    false,
    false,
    true,
  ]);
  assert(takes(next, 0, 16));
});

Deno.test("a killed client on another host gets the waiting events of a narrower subscription", async () => {
  const { sim, box, wait } = network();
  const door = await box(1);
  await box(2);
  async function start(type: string) {
    const run = new Run(sim, "10.0.0.2");
    const settings = { port: 6667, symmetric_key: key, member_name: "panel" };
    const client = await sim.settle(connectOverlay(settings, run.world));
    const got = listen(client, type);
    await wait(3_000);
    return { run, got };
  }
  (await start("*")).run.kill();
  publish(door, "a.x", "b", "a.y");
  await wait();
  const { got } = await start("a.*");
  publish(door, "a.x");
  // The wider subscription ends meanwhile.
  await wait(25_000);
  assert.deepEqual(got, ["a.x", "a.y", "a.x"]);
});
