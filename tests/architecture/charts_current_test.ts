import assert from "node:assert/strict";
import { drawings } from "../../docs/internals/charts/generate.ts";
import { readDiagram } from "../inspector/chart/mermaid_grammar.ts";
import { filesUnder, root } from "./source.ts";

Deno.test("the charts beside the machines are current", async () => {
  const pages = await drawings();
  const there = filesUnder(["actors", "src/otp/supervisor.md"], ".md");
  const old = [...new Set([...there, ...pages.keys()])].filter((name) =>
    !there.includes(name) ||
    Deno.readTextFileSync(new URL(name, root)) !== pages.get(name)
  );
  assert.deepEqual(old, [], "Run deno task charts");
});

Deno.test("every chart is valid", async () => {
  for (const [name, text] of await drawings()) {
    const diagrams = [...text.matchAll(/^```mermaid\n([^]*?)^```/gm)];
    assert.equal(diagrams.length, 1, name);
    // The index has a sequence diagram, which tests/actors/overlay/sequence_test.ts checks.
    if (name === "actors/README.md") continue;
    for (const [, diagram] of diagrams) readDiagram(diagram!);
  }
});
