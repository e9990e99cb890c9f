import assert from "node:assert/strict";
import { overviewsOf } from "../../../src/inspector/server/overviews.ts";
import type { InspectorSource } from "../../../src/inspector/watch/source.ts";
import { simulation } from "../../../src/sim/mod.ts";

Deno.test("nodes that fail or don't answer are left out of the overview", async () => {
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
    source: (name) => sources[name] as InspectorSource | undefined,
  }));
  assert.deepEqual(overviews, [{ node: "healthy", rows: [], count: 3 }]);
});
