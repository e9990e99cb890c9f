import assert from "node:assert/strict";
import { kinds } from "./cluster.ts";
import { runRush, type Rush, testRushes } from "./trial.ts";

const plain = { via: "remote", load: "cpu", factor: 2, hasIds: false } as const;
const page = { via: "page", load: "cpu", factor: 5, hasIds: false } as const;
const loads = ["work", "cpu"] as const;

/** All kinds, at twice and five times the rate, with and without ids. */
function variantsOf(via: Rush["via"], load: Rush["load"]): Rush[] {
  return kinds.flatMap((kind) =>
    [2, 5].flatMap((factor) =>
      [false, true].map((hasIds) => ({ kind, via, load, factor, hasIds }))
    )
  );
}

testRushes({
  "work": [...variantsOf("remote", "work"), ...variantsOf("local", "work")],
  // The callers of one process can't outrun its own processor.
  "cpu": variantsOf("remote", "cpu"),
  "pages": [
    ...loads.flatMap((load) => variantsOf("page", load)),
    // These asks wait before they reach the actor's host: in a page, or in the inbox of its server.
    ...(["memory", "saved", "durable"] as const).flatMap((kind) =>
      loads.flatMap((load) => [
        { ...page, kind, load, batches: false },
        { ...page, kind, load, batches: false, factor: 2, hasIds: true },
        { ...page, kind, load, socket: true },
      ])
    ),
    { ...page, kind: "durable", pages: 1, factor: 2 },
    { ...page, kind: "durable", pages: 1, factor: 2, batches: false },
    { ...page, kind: "durable", pages: 1, factor: 2, socket: true },
  ],
  "many keys or nodes": [
    ...[10, 100, 1_000].flatMap((keys): Rush[] => [
      { ...plain, kind: "durable", keys },
      { ...plain, kind: "durable", keys, factor: 5, hasIds: true },
    ]),
    // Most of these asks wait at their sender.
    { ...plain, kind: "durable", keys: 5_000, stepMs: 2 },
    { ...plain, kind: "saved", keys: 1_000 },
    { ...plain, kind: "saved", keys: 3_000 },
    { ...plain, kind: "memory", keys: 1_000 },
    { ...plain, kind: "named", nodes: 12 },
    { ...plain, kind: "named", nodes: 25 },
  ],
  "uneven steps": kinds.flatMap((kind) => [
    { ...plain, kind, slowShare: 0.05 },
    { ...plain, kind, load: "work", slowShare: 0.1 },
    { ...plain, kind, load: "limited" },
  ]),
  "random timeouts": kinds.flatMap((kind) =>
    loads.map((load) => ({ ...plain, kind, load, timeoutsMs: [1_000, 5_000] }))
  ),
});

Deno.test("a long line that a run of quick steps makes look timely still gets a flood", async () => {
  const figures = await runRush(
    { ...plain, kind: "durable", slowShare: 0.05 },
    47,
  );
  assert(
    figures.goodput >= 85 && figures.timeouts <= 2,
    JSON.stringify(figures),
  );
});
