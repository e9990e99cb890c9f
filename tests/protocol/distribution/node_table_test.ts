import assert from "node:assert/strict";
import { NodeTable } from "../../../src/protocol/distribution/node_table.ts";

Deno.test("a name is claimed until the last connection that claims it is gone", () => {
  const nodes = new NodeTable();
  nodes.claim("one", "a@h");
  nodes.claim("two", "a@h");
  nodes.claim("two", "b@h");
  nodes.claim("two", "a@h");
  assert.deepEqual(
    [nodes.isClaimed("a@h"), nodes.isClaimed("b@h")],
    [true, false],
  );
  nodes.settle("one");
  nodes.settle("one");
  assert(nodes.isClaimed("a@h"));
  nodes.settle("two");
  assert(!nodes.isClaimed("a@h"));
});

Deno.test("a challenge is stored until its connection ends, however many others there are", () => {
  const nodes = new NodeTable();
  nodes.challenge("open", -1);
  for (let i = 0; i < 10_000; i++) {
    nodes.challenge(`${i}`, i);
    nodes.settle(`${i}`);
  }
  assert(nodes.isChallenge(-1) && !nodes.isChallenge(9_999));
  nodes.settle("open");
  assert(!nodes.isChallenge(-1));
});
