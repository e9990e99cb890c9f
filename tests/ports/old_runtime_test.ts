import assert from "node:assert/strict";
import { type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { isDenoSince, problemOfDeno } from "../../src/ports/old_runtime.ts";

Deno.test("versions of Deno before 2.7.14 are too old", () => {
  for (const version of ["1.46.3", "2.4.4", "2.6.8", "2.7.1", "2.7.9"]) {
    assert(
      problemOfDeno(version)!.includes(
        `2.7.14 or later, and this is ${version}.`,
      ),
    );
  }
  for (
    const version of ["2.7.14", "2.7.14+1a2b3c", "2.9.6", "2.10.0", "10.0.0"]
  ) {
    assert.equal(problemOfDeno(version), undefined, version);
  }
});

Deno.test("versions of Deno are compared as numbers, and Node is none", () => {
  const isDeno = "Deno" in globalThis;
  assert.deepEqual(
    ["2.9.6", "2.8.10", "2.100.0", "10.0.0"].map(isDenoSince),
    [isDeno, isDeno, false, false],
  );
});

Deno.test("a node on an old runtime says so before anything else, and starts", async () => {
  const sim = simulation({ seed: 1 }), events: NodeEvent[] = [];
  const runtimeProblem = problemOfDeno("2.6.8")!;
  const world = { ...sim.host("10.0.0.1"), runtimeProblem };
  const node = await sim.settle(
    startNode({}, world, (event) => events.push(event)),
  );
  assert.partialDeepStrictEqual(events[0], {
    type: "distribution_warning",
    reason: "old_runtime",
    message: runtimeProblem,
  });
  await sim.settle(node.stop());
});
