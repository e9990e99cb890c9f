import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type Rivals,
  type Verdict,
  verdictOn,
} from "../../../src/protocol/distribution/simultaneous_connects.ts";

const us = { node: "m@h", creation: 5 };
const free: Rivals = {
  us,
  isAllowed: true,
  isConnected: false,
  isDialled: false,
};
const claim = (node: string, creation = 9, isCapable = true) => ({
  node,
  creation,
  isCapable,
  hasOtherVersion: false,
});

const table: [string, ReturnType<typeof claim>, Partial<Rivals>, Verdict][] = [
  ["a stranger goes on", claim("a@h"), {}, "ok"],
  [
    "a node that is not allowed is refused",
    claim("a@h"),
    { isAllowed: false },
    "not_allowed",
  ],
  [
    "a node without a required feature is refused",
    claim("a@h", 9, false),
    {},
    "not_allowed",
  ],
  ["a connected node is asked about its older connection", claim("a@h"), {
    isConnected: true,
  }, "alive"],
  ["a lesser name yields to this node's attempt", claim("a@h"), {
    isDialled: true,
  }, "nok"],
  ["this node's attempt yields to a greater name", claim("z@h"), {
    isDialled: true,
  }, "ok_simultaneous"],
  ["a connection from this node itself continues", claim("m@h", 5), {}, "ok"],
  [
    "another node with this node's name is refused",
    claim("m@h", 6),
    {},
    "not_allowed",
  ],
  ["an older connection takes precedence over an attempt", claim("z@h"), {
    isConnected: true,
    isDialled: true,
  }, "alive"],
];

for (const [name, claimed, rivals, verdict] of table) {
  Deno.test(`simultaneous connects: ${name}`, () => {
    assert.equal(verdictOn(claimed, { ...free, ...rivals }), verdict);
  });
}

Deno.test("simultaneous connects: exactly one of two attempts continues", async () => {
  await fc.assert(fc.property(fc.string(), fc.string(), (x, y) => {
    fc.pre(x !== y);
    const seenBy = (own: string, other: string) =>
      verdictOn(claim(other), {
        ...free,
        us: { node: own, creation: 5 },
        isDialled: true,
      });
    const verdicts = [seenBy(x, y), seenBy(y, x)].sort();
    assert.deepEqual(verdicts, ["nok", "ok_simultaneous"]);
  }));
});
