import assert from "node:assert/strict";
import { postpone } from "rookery";
import { inspectSystem } from "rookery/inspector";
import { simulation } from "rookery/sim";
import { createActor, createMachine } from "xstate";
import { problemsOf } from "../../../src/inspector/server/cluster.ts";
import type { CurrentProblem } from "../../../src/problems/table.ts";
import { problemReader } from "../../../src/inspector/node/problem_table.ts";
import type { AnyRef } from "../../../src/otp/mod.ts";
import { start } from "../../node/nodes.ts";
import { requestFor } from "../server/site.ts";

const printer = createMachine({
  on: {
    print: {
      actions: () => {
        throw new Error("out of paper");
      },
    },
  },
});

async function shownBy(root: AnyRef, restart: boolean) {
  const inspector = inspectSystem(root, { token: false, allow: { restart } });
  const response = await inspector(requestFor("/inspector/problems"));
  inspector.close();
  return await response.json();
}

Deno.test("a viewer gets the problems of a node, and their places only if it may restart actors", async () => {
  const { node, sim } = await start({ topologies: {} });
  node.spawn("printer", printer).send({ type: "print" });
  await sim.advanceAsync(2_000);
  const [{ rows: [row] }] = await shownBy(node.root, true);
  assert.deepEqual([row.subject, row.ageMs], ["actors/printer", 2_000]);
  assert.match(row.stack[0], /problems_test/);
  const read = JSON.stringify(await shownBy(node.root, false));
  assert.match(read, /out of paper/);
  assert.doesNotMatch(read, /problems_test/);
  await node.stop();
  assert.deepEqual(await shownBy(createActor(printer).start(), true), []);
});

Deno.test("a stalled postponed event links to the actor that its text names", async () => {
  const { node, sim } = await start({ topologies: {} });
  node.host("till", createMachine({ on: { pay: postpone } }), { store: false });
  node.actor("till", "7").send({ type: "pay" });
  await sim.advanceAsync(400_000);
  const [{ rows: [row] }] = await shownBy(node.root, true);
  assert.deepEqual(
    [row.kind, row.link],
    ["postponed_stalled", {
      actor: "till/7",
    }],
  );
  await sim.settle(node.stop());
});

Deno.test("noise in one bucket hides no other, and viewers rarely make the node read its store", async () => {
  const sim = simulation({ seed: 1 });
  const problem = (bucket: string): CurrentProblem => ({
    serial: 1,
    kind: "code_failed",
    severity: "warning",
    subject: bucket,
    text: "",
    about: { part: "actor", actor: bucket },
    cause: { code: "crashed", reason: "" },
    sinceMs: 0,
    count: 1,
    bucket,
  });
  let reads = 0;
  const read = problemReader(
    {
      refresh: () => Promise.resolve(void reads++),
      detectors: {
        confirm: () => Promise.resolve(),
        list: () => [...Array(999).fill("noise"), "bug"].map(problem),
      },
    },
    sim.clock,
  );
  const { rows, unlisted } = await read();
  assert.deepEqual(
    [rows.length, unlisted, rows[1]!.subject],
    [100, 900, "bug"],
  );
  for (const expected of [1, 2, 2]) {
    sim.advance(15_000);
    await read();
    assert.equal(reads, expected);
  }
});

Deno.test("nodes that are silent, fail or aren't asked are unknown", async () => {
  const sim = simulation({ seed: 1 });
  const answer = (name: string): Promise<unknown> => {
    if (name === "1") return new Promise(() => {});
    if (name === "2") return Promise.reject(new Error("2 has no inspector"));
    return Promise.resolve({ rows: [], unlisted: 0 });
  };
  const tables = await sim.settle(problemsOf({
    clock: sim.clock,
    nodes: () =>
      Array.from(
        { length: 129 },
        (_, at) => ({ name: `${at}`, isSelf: at === 0 }),
      ),
    source: (name) => ({ problems: () => answer(name!) }) as never,
  }, true));
  assert.equal(tables.length, 129);
  assert.deepEqual(
    tables.flatMap(({ node, unknown }) => unknown ? `${node}: ${unknown}` : []),
    [
      "1: It does not respond",
      "2: 2 has no inspector",
      "128: Only 128 nodes are asked",
    ],
  );
});
