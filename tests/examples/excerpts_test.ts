/**
 * Pages that show the central lines of a program from docs/examples.
 *
 * @module
 */
import assert from "node:assert/strict";
import { documents, examplesOf } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";

/** Each page, a text in its excerpt, and the program. */
const excerpts = [
  ["actors.md", "node.group(", "actors/group.ts"],
  ["browser.md", "async authorize", "expenses/web/api.ts"],
  ["discovery.md", "node_up", "discovery/node.ts"],
  ["durable_machines.md", "guest2", "durable/migration.ts"],
  ["elixir.md", "const quotes", "elixir/prices.ts"],
  ["keyed.md", "a.stop()", "first/keyed.ts"],
  ["testing.md", "new FakeTime", "testing/session_test.ts"],
  ["testing.md", "simulation({", "simulation/partition.ts"],
] as const;

Deno.test("each line of a guide's excerpt is in its program", () => {
  const all = documents();
  for (const [page, text, program] of excerpts) {
    const guide = all.find(({ path }) => path === `docs/guides/${page}`)!;
    const { code } = examplesOf(guide).find(({ code }) => code.includes(text))!;
    const source = Deno.readTextFileSync(
      new URL(`docs/examples/${program}`, root),
    );
    const lacking = code.split("\n").filter((line) =>
      !source.includes(line.trim())
    );
    assert.deepEqual(lacking, [], program);
  }
});

Deno.test("example: the next node repeats the work of a killed one", async () => {
  await import("../../docs/examples/simulation/kill.ts");
});

Deno.test("example: an event arrives after a partition has healed", async () => {
  await import("../../docs/examples/simulation/partition.ts");
});
