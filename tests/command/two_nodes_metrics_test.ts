import assert from "node:assert/strict";
import { type Attributes, metrics } from "@opentelemetry/api";
import { type Node, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { eventually } from "../support/eventually.ts";

Deno.test("the nodes of one process share no series of OpenTelemetry, even if they have one name", async () => {
  const callbacks = new Set<(result: object) => Promise<void>>();
  const timed = new Set<unknown>();
  const meter = {
    createHistogram: () => ({
      record: (_: number, given: Attributes) =>
        timed.add(given["rookery.node"]),
    }),
    createObservableCounter: (name: string) => name,
    createObservableGauge: (name: string) => name,
    addBatchObservableCallback: (given: never) => callbacks.add(given),
    removeBatchObservableCallback: (given: never) => callbacks.delete(given),
  };
  metrics.setGlobalMeterProvider({ getMeter: () => meter as never });
  await using stack = new AsyncDisposableStack();
  stack.defer(() =>
    void Reflect.deleteProperty(
      globalThis,
      Symbol.for("opentelemetry.js.api.1"),
    )
  );
  // A simulation doesn't wait for a module to load.
  await import("../../src/metrics/open_telemetry.ts");
  const sim = simulation({ seed: 1 });
  let hosts = 0;
  async function start(name: string): Promise<Node> {
    const world = sim.host(`10.0.0.${++hosts}`), before = callbacks.size;
    const node = await sim.settle(
      startNode(
        { name, topologies: {}, durable: { store: new MemoryStore() } },
        world,
      ),
    );
    stack.defer(() => sim.settle(node.stop()));
    await eventually(() => assert.equal(callbacks.size, before + 1));
    node.host(
      "echo",
      createMachine({ on: { get: { actions: () => {} } } }),
    );
    await sim.settle(node.actor("echo", "1").ask({ type: "get" }));
    return node;
  }
  /** Collects once, and returns the values of `rookery.node`. */
  async function collect(): Promise<unknown[]> {
    const series: string[] = [], names = new Set<unknown>();
    function observe(metric: string, _: number, given: Attributes): void {
      series.push(JSON.stringify([metric, given]));
      names.add(given["rookery.node"]);
    }
    for (const callback of callbacks) await sim.settle(callback({ observe }));
    assert.equal(new Set(series).size, series.length);
    return [...names];
  }

  const first = await start("a@host");
  assert.deepEqual(await collect(), [undefined]);
  await start("b@host");
  await start("b@host");
  assert.deepEqual(await collect(), [undefined, "b@host", "b@host (2)"]);
  assert.deepEqual([...timed], [undefined, "b@host", "b@host (2)"]);
  await sim.settle(first.stop());
  await start("a@host");
  assert.deepEqual(await collect(), ["b@host", "b@host (2)", undefined]);
});
