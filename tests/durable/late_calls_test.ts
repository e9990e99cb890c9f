/**
 * A stop ends whatever named actors call meanwhile, and stops them no earlier than their events.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type ActorError,
  defineOverlay,
  fromOverlay,
  type Node,
  startNode,
} from "rookery";
import { MemoryStore } from "rookery/durable";
import { type Simulation, simulation } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";

/** Ends a loop that would hang the test. */
const TRIES_MAX = 200;

/** Its store takes 300 ms to end the lease, during which named actors run and calls fail. */
async function slowNode(drain_ms: number) {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const log: string[] = [], endLease = store.endLease.bind(store);
  store.endLease = async (...given) => {
    await new Promise<void>((go) => sim.clock.setTimeout(go, 300));
    return await endLease(...given);
  };
  const node: Node = await sim.settle(startNode(
    { topologies: {}, drain_ms, durable: { store } },
    { ...sim.host("10.0.0.1"), warn: (line) => log.push(line) },
  ));
  const machine = createMachine({ on: { go: { actions: () => {} } } });
  node.host("durable", machine);
  node.host("memory", machine, { store: false });
  node.host("saved", machine, { store: { everyMs: 100 } });
  return { sim, node, log };
}

function callsOf(node: Node): Record<string, () => Promise<unknown>> {
  const go = { type: "go" }, durable = node.actor("durable", "1");
  const calls: ReturnType<typeof callsOf> = {
    create: () => durable.create(),
    enqueue: () => durable.enqueue(go),
    retry: () => durable.retry(),
    waiting: () => durable.waiting(),
    schedules: () => durable.schedules(),
    read: () => Object(durable).log("notes").read(),
    follow: () => Object(durable).log("notes").follow().next(),
    list: () => node.list("durable"),
    count: () => node.count("durable"),
  };
  for (const type of ["durable", "memory", "saved", "unhosted"]) {
    const key = node.actor(type, "1");
    calls[`ask ${type}`] = () => key.ask(go);
    calls[`snapshot ${type}`] = () => key.snapshot();
    calls[`waitFor ${type}`] = () => key.waitFor(() => false);
    calls[`subscribe ${type}`] = () =>
      new Promise((_, error) => key.subscribe({ error }));
    calls[`on ${type}`] = () =>
      new Promise((_, onError) => key.on("*", () => {}, { onError }));
  }
  return calls;
}

for (const drainMs of [0, 100]) {
  Deno.test(`a stop with a drain of ${drainMs} ms ends although machines retry each kind of call at once`, async () => {
    const { sim, node } = await slowNode(drainMs);
    const tries = new Map<string, number>();
    await sim.settle(node.actor("durable", "1").create());
    for (const [name, call] of Object.entries(callsOf(node))) {
      const src = fromPromise(() => {
        tries.set(name, (tries.get(name) ?? 0) + 1);
        return tries.get(name)! < TRIES_MAX ? call() : new Promise(() => {});
      });
      const onError = { target: "calling", reenter: true };
      const states = {
        calling: { invoke: { src, onError, onDone: "resting" } },
        resting: { after: { 50: "calling" } },
      };
      node.spawn(
        name.replace(" ", ":"),
        createMachine({ initial: "calling", states }),
      );
    }
    await sim.advanceAsync(10);
    await sim.settle(node.stop());
    assert.deepEqual([...tries].filter(([, n]) => n >= TRIES_MAX), []);
    assert.ok(tries.get("ask unhosted")! > 2, "no call has failed");
  });
}

Deno.test("the first calls late in a stop fail at once, as do all after it", async () => {
  const { sim, node } = await slowNode(0);
  const fails = () =>
    assert.rejects(sim.clock.settle(node.count("durable"), 0), {
      code: "stopped",
    });
  const stopped = node.stop();
  await sim.advanceAsync(100);
  await fails();
  await sim.settle(stopped);
  for (let n = 0; n < 30; n++) await fails();
});

Deno.test("a stop without a drain tells subscribers that the node has stopped, and logs nothing", async () => {
  const { sim, node, log } = await slowNode(0);
  const lamp = node.spawn("lamp", createMachine({})), codes: string[] = [];
  lamp.subscribe({ error: (error) => codes.push((error as ActorError).code) });
  lamp.subscribe(() => {});
  await sim.advanceAsync(100);
  await sim.settle(node.stop());
  assert.deepEqual([codes, log], [["stopped"], []]);
});

const plant = defineOverlay("plant");

function member(sim: Simulation, n: number): Promise<Node> {
  const overlays = { plant: { symmetric_key: "test" } };
  return sim.settle(
    startNode(
      { topologies: {}, warnings: false, overlays },
      sim.host(`10.0.0.${n}`),
    ),
  );
}

Deno.test("named actors get the events that arrive while an overlay drains, also the node's own", async () => {
  const sim = simulation({ seed: 1 });
  const office = await member(sim, 1),
    sensor = await member(sim, 2),
    display = await member(sim, 3);
  const written: string[] = [];
  const journal = office.spawn(
    "journal",
    createMachine({
      invoke: { src: fromOverlay(plant, ["total"]) },
      on: {
        total: { actions: () => written.push("total") },
        reading: { actions: () => written.push("reading") },
      },
    }),
  );
  plant.via(office).on("reading", (event) => journal.send(event));
  plant.via(display).on("total", () => {});
  await sim.advanceAsync(6_000);
  // The drain waits for this subscriber.
  sim.network.host("10.0.0.3").kill();
  plant.via(office).publish({ type: "total" });
  const stopped = office.stop();
  await sim.advanceAsync(100);
  plant.via(sensor).publish({ type: "reading" });
  await sim.settle(stopped);
  assert.deepEqual(written, ["total", "reading"]);
  await sim.settle(Promise.all([sensor.stop(), display.stop()]));
});
