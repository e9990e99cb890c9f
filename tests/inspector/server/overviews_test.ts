import assert from "node:assert/strict";
import { overviewsOf } from "../../../src/inspector/server/cluster.ts";
import type { InspectorSource } from "../../../src/inspector/watch/source.ts";
import { simulation } from "../../../src/sim/mod.ts";

Deno.test("the overview names a node that doesn't answer, and leaves out those without an inspector", async () => {
  const sim = simulation({ seed: 1 });
  const sources: Record<string, Pick<InspectorSource, "overview"> | undefined> =
    {
      silent: { overview: () => new Promise(() => {}) },
      failing: { overview: () => Promise.reject(new Error("disconnected")) },
      gone: undefined,
      healthy: { overview: () => ({ rows: [], count: 3 }) },
    };
  const overviews = await sim.settle(overviewsOf({
    clock: sim.clock,
    nodes: () => Object.keys(sources).map((name) => ({ name, isSelf: false })),
    source: (name) => sources[name!] as InspectorSource | undefined,
  }));
  assert.deepEqual(overviews, [
    { node: "silent", rows: [], count: 0, unknown: "no answer" },
    { node: "healthy", rows: [], count: 3 },
  ]);
});

Deno.test("the overview names the nodes that it doesn't ask", async () => {
  const sim = simulation({ seed: 1 });
  const overviews = await sim.settle(overviewsOf({
    clock: sim.clock,
    nodes: () =>
      Array.from({ length: 33 }, (_, at) => ({ name: `${at}`, isSelf: false })),
    source: () => ({ overview: () => ({ rows: [], count: 3 }) }) as never,
  }));
  assert.deepEqual(overviews.slice(31), [
    { node: "31", rows: [], count: 3 },
    { node: "32", rows: [], count: 0, unknown: "not asked" },
  ]);
});
