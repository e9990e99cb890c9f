/**
 * The table of branches in `actors/root.ts`, against running nodes and against Architecture.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import {
  addBranch,
  branches,
  branchOf,
  rootStrategy,
} from "../../actors/root.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { runNode } from "../../src/node.ts";
import { contextOf } from "../../src/otp/children.ts";
import { type AnyRef, specsOf } from "../../src/otp/mod.ts";
import type { HttpNetwork } from "../../src/ports/world.ts";
import { simulation } from "../../src/sim/mod.ts";

const declared = Object.keys(branches);

const idsBelow = (root: AnyRef): string[] => specsOf(root).map(({ id }) => id);

/** The branches whose row has one of these conditions, in the table's order. */
function existing(...conditions: readonly string[]): string[] {
  return Object.entries(branches)
    .filter(([, { exists }]) => conditions.includes(exists))
    .map(([id]) => id);
}

/** Simulated hosts have no HTTP. This server only reports that it listens. */
const http: HttpNetwork = {
  listen({ address, port }, { listening }) {
    queueMicrotask(() => listening({ address, port }));
    return { close() {}, probe: (accepted) => accepted() };
  },
  settled: () => Promise.resolve(),
};

Deno.test("a node with every part has the branches of the table, in its order", async () => {
  const sim = simulation({ seed: 1 });
  const node = await sim.settle(
    runNode(
      {
        distribution: { cookie: "biscuit" },
        http: { local_token: false },
        durable: { store: new MemoryStore() },
      },
      { world: { ...sim.host("10.0.0.1"), http } },
    ),
  );
  assert.equal(branchOf(node.root, "keyed"), undefined);
  node.host("room", createMachine({}), { store: false });
  assert.deepEqual(idsBelow(node.root), declared);
  assert.equal(contextOf(node.root)!.strategy, rootStrategy);
  assert.equal(branchOf(node.root, "keyed")!.id, "keyed");
  await sim.settle(node.stop());
});

Deno.test("a node without settings has the branches that need none, and at first only those that need no name", async () => {
  const sim = simulation({ seed: 1 });
  let root: AnyRef;
  const starting = runNode(
    {},
    { world: sim.host("10.0.0.1"), onCreate: (node) => root = node.root },
  );
  assert.deepEqual(idsBelow(root!), existing("always"));
  const node = await sim.settle(starting);
  assert.deepEqual(
    idsBelow(node.root),
    existing("always", "once the name is known"),
  );
  await sim.settle(node.stop());
});

Deno.test("a misspelt branch is a type error", async () => {
  const sim = simulation({ seed: 1 });
  const node = await sim.settle(runNode({}, { world: sim.host("10.0.0.1") }));
  // @ts-expect-error: the table has `overlays`.
  addBranch(node.root, { id: "overlay", logic: createMachine({}) });
  // @ts-expect-error: the table has `topologies`.
  assert.equal(branchOf(node.root, "topology"), undefined);
  await sim.settle(node.stop());
});

Deno.test("the tree in Architecture has the strategy and the branches of the table, in its order", () => {
  const page = new URL("../../docs/internals/architecture.md", import.meta.url);
  const [, strategy, tree] = /^root +(\w+)\n([^`]*(?:`\w+`[^`]*)*)```/m
    .exec(Deno.readTextFileSync(page))!;
  assert.equal(strategy, rootStrategy);
  assert.deepEqual(tree!.match(/(?<=^[├└]── )\S+/gm), declared);
});
