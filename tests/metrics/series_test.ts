/** No context reaches a metric, gauges fall to zero, and the number of series doesn't grow with the names of actors. */
import assert from "node:assert/strict";
import { metrics } from "@opentelemetry/api";
import { createMachine, fromTransition } from "xstate";
import { exportMetrics } from "../../src/metrics/open_telemetry.ts";
import {
  gauge,
  Histogram,
  type Reading,
  seriesMax,
} from "../../src/metrics/registry.ts";
import { pool } from "../../src/otp/mod.ts";
import { group, start } from "../node/nodes.ts";

const office = {
  port: 6666,
  symmetric_key: "v3JElaRswYgxOt4b",
  multicast: { ip: "239.1.1.1" },
};

function sumOf(text: string, start: string): number | undefined {
  const values = text.split("\n").filter((line) => line.startsWith(start))
    .map((line) => Number(line.split(" ").at(-1)));
  return values.length > 0 ? values.reduce((a, b) => a + b) : undefined;
}

Deno.test("no context or state of an actor reaches the metrics", async () => {
  const { node } = await start(group());
  const plain = fromTransition((state) => state, {});
  [["sword"], { sword: 1 }, 4711, "sword", null].forEach((dropped, at) => {
    node.spawn(`game${at}`, createMachine({ context: { dropped } }));
    const getInitialSnapshot = () => ({ status: "active", dropped }) as never;
    node.spawn(`gamer${at}`, { ...plain, getInitialSnapshot });
  });
  const text = node.meter.text();
  assert.doesNotMatch(text, /sword|4711|game|undefined|NaN/);
  assert.equal(
    sumOf(text, 'rookery_dropped_total{actor="topologies/gossip/socket"'),
    0,
  );
  await node.stop();
});

Deno.test("a node that is alone reports 0 connections, peers and members", async () => {
  const { node, sim } = await start(group());
  await sim.settle(node.overlays.add("office", office));
  for (
    const series of [
      'connections{direction="in"}',
      'connections{direction="out"}',
      'peers{topology="gossip",state="alive"}',
      'members{overlay="office",state="reachable"}',
    ]
  ) assert.equal(sumOf(node.meter.text(), `rookery_${series}`), 0, series);
  await node.stop();
});

Deno.test("further names of actors add no series, and the sums stay correct", async () => {
  const { node, sim } = await start({ topologies: {} });
  const fail = (): never => {
    throw new Error("boom");
  };
  const textAfter = async (from: number, end: number): Promise<string> => {
    for (let at = from; at < end; at++) {
      node.spawn(`pool${at}`, pool({ logic: createMachine({}) }) as never);
      const machine = createMachine({
        after: { [100 + at]: {} },
        on: { fail: { actions: fail } },
      });
      node.spawn(`job${at}`, machine).send({ type: "fail" });
    }
    await sim.advanceAsync(20_000);
    return node.meter.text();
  };
  const few = await textAfter(0, 40), many = await textAfter(40, 400);
  assert.equal(many.split("\n").length, few.split("\n").length);
  for (
    const name of [
      "crashes_total",
      "restarts_total",
      "timer_step_seconds_count",
    ]
  ) {
    assert.equal(sumOf(many, `rookery_${name}{actor="actors/`), 400, name);
    assert.equal(sumOf(many, `rookery_${name}{actor="actors/job0"`), 1, name);
  }
  assert.equal(
    sumOf(many, 'rookery_crashes_total{actor="actors/*"}'),
    400 - 32,
  );
  await sim.settle(node.overlays.add("office", office));
  await sim.advanceAsync(5_000);
  assert.match(
    node.meter.text(),
    /actor="overlays.office.multicast",delay="round"/,
  );
  await node.stop();
});

Deno.test("actors with fixed names keep their series, also after many numbered ones", async () => {
  const { node, sim } = await start({ topologies: {} });
  const timed = createMachine({ after: { 100: {} } });
  const machine = createMachine({
    invoke: { src: timed },
    after: { 100: {} },
    on: { fail: { actions: () => assert.fail("boom") } },
  });
  const run = async (names: readonly string[]): Promise<string> => {
    for (const name of names) node.spawn(name, machine).send({ type: "fail" });
    await sim.advanceAsync(1_000);
    return node.meter.text();
  };
  const letters = [..."abcdefghijklmn"];
  const words = letters.flatMap((one) => letters.map((other) => one + other));
  await run(words.slice(0, 40).map((_, at) => `job-${at}`));
  const fixed = words.slice(0, 40), text = await run(fixed);
  for (const name of fixed) {
    const label = `{actor="actors/${name}`;
    assert.equal(sumOf(text, `rookery_crashes_total${label}"`), 1, name);
    assert.equal(sumOf(text, `rookery_timer_step_seconds_count${label}`), 2);
  }
  const full = await run(words.slice(40, 150));
  const later = await run(words.slice(150));
  assert.equal(later.split("\n").length, full.split("\n").length);
  await node.stop();
});

Deno.test("members of pools are counted apart from other actors", async () => {
  const { node, sim } = await start({ topologies: {} });
  node.spawn("jobs", pool({ logic: createMachine({}) }) as never);
  const before = sumOf(node.meter.text(), "rookery_actors ");
  node.actor("jobs").send({ type: "pool.start", id: "a" });
  await sim.advanceAsync(10);
  assert.equal(
    sumOf(node.meter.text(), 'rookery_pool_members{pool="actors/jobs"}'),
    1,
  );
  assert.equal(sumOf(node.meter.text(), "rookery_actors "), before);
  await node.stop();
});

Deno.test("thousands of actors are all counted, and hide no socket", async () => {
  const { node } = await start(group());
  const before = sumOf(node.meter.text(), "rookery_actors ")!;
  const logic = fromTransition((state) => state, 0);
  for (let at = 0; at < 4_200; at++) node.spawn(`job${at}`, logic);
  assert.equal(sumOf(node.meter.text(), "rookery_actors "), before + 4_200);
  assert.match(
    node.meter.text(),
    /actor="topologies.gossip.socket",reason="datagrams"/,
  );
  await node.stop();
});

Deno.test("the queue of a slow subscriber has a gauge", async () => {
  const { node, sim } = await start({ topologies: {} });
  await sim.settle(node.overlays.add("office", office));
  const unread = () =>
    sumOf(node.meter.text(), "rookery_overlay_unread_events{");
  const events = node.overlays.subscribe("office", ["ring"]);
  for (let at = 0; at < 3; at++) node.overlays.publish("office", "ring", []);
  assert.equal(unread(), 3);
  for await (const _ of events) {
    assert.equal(unread(), 2);
    break;
  }
  assert.equal(unread(), 0);
  await sim.settle(node.stop());
});

Deno.test("an exporter gets no more series of a histogram than Prometheus does", () => {
  const histogram = new Histogram({ name: "h", help: "", labels: ["name"] });
  const seen = new Set<string>();
  histogram.observed = (labels) => void seen.add(labels.join());
  for (let at = 0; at < 2 * seriesMax; at++) histogram.observe([`${at}`], 1);
  assert.equal(seen.size, seriesMax + 1);
});

Deno.test("OpenTelemetry gets a gauge of seconds with its suffix, and 0 for a series that has ended", async () => {
  let collect: (result: object) => Promise<void>;
  const meter = {
    createObservableGauge: (name: string) => name,
    addBatchObservableCallback: (given: typeof collect) => collect = given,
  };
  let samples: Reading[] = [["room", 7]];
  const key = Symbol.for("opentelemetry.js.api.1");
  metrics.setGlobalMeterProvider({ getMeter: () => meter as never });
  try {
    exportMetrics(
      [],
      () => [gauge("rookery_keyed_unsaved_seconds", "", ["type"], samples)],
      () => Promise.resolve(),
    );
  } finally {
    Reflect.deleteProperty(globalThis, key);
  }
  for (const value of [7, 0]) {
    const seen: unknown[] = [];
    await collect!({ observe: (...given: unknown[]) => seen.push(given) });
    assert.deepEqual(seen, [
      ["rookery.keyed_unsaved_seconds", value, { type: "room" }],
    ]);
    samples = [];
  }
});
