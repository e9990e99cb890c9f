import assert from "node:assert/strict";
import { runtimeProblem } from "../../src/ports/old_runtime.ts";

const runtimes = [
  [
    "Deno",
    "2.9.10",
    ["1.46.3", "2.7.14", "2.9.6", "2.9.9"],
    ["2.9.10", "2.9.10+1a2b3c", "2.10.0", "10.0.0"],
  ],
  ["Bun", "1.5", ["0.8.1", "1.4.5", "1.4.20"], ["1.5.0", "1.10.0", "2.0.0"]],
  ["Node", "26", ["8.17.0", "22.20.0", "25.9.0"], ["26.0.0", "100.0.0"]],
] as const;

for (const [name, oldest, refused, accepted] of runtimes) {
  Deno.test(`versions of ${name} before ${oldest} are too old`, () => {
    // Deno and Bun also report a version of Node.
    const problemOf = (version: string) =>
      runtimeProblem({ node: "24.0.0", [name.toLowerCase()]: version });
    for (const version of refused) {
      assert.equal(
        problemOf(version)?.split(". ")[0],
        `Rookery needs ${name} ${oldest} or later, but this is ${name} ${version}`,
      );
    }
    assert.deepEqual(accepted.filter(problemOf), []);
  });
}

Deno.test("neither a browser nor the runtime of the tests is too old", () => {
  assert.equal(runtimeProblem({}), undefined);
  assert.equal(runtimeProblem(), undefined);
});
