/**
 * A member's stages by the length of its silence.
 *
 * @module
 */
import assert from "node:assert/strict";
import { memberMachine } from "../../../actors/overlay/member.ts";
import { newMember } from "../../../src/protocol/overlay/member.ts";
import { after } from "../chart.ts";

const record = newMember(
  {
    name: "b",
    endpoint: { address: "10.0.0.2", port: 6666 },
    kind: "remote",
    lastSeenAtMs: 0,
  },
  {},
);
const thresholds = () => ({
  quarantineMs: 20_000,
  unreachableMs: 30_000,
  dropMs: 180_000,
});
const at = (nowMs: number) => ({ type: "time.passed", nowMs });
const alive = { type: "member.alive" };
const exit = { type: "member.exit" };

/** Replaces reports to the parent, which is missing here. */
const orphan = memberMachine.provide({
  actions: {
    reportIn: () => {},
    reportRejoin: () => {},
    reportQuarantine: () => {},
    reportUnreachable: () => {},
    reportDrop: () => {},
    reportOut: () => {},
    reportLeft: () => {},
  },
});

const table: [string, object[], string, string[]][] = [
  ["a new member joins", [], "reachable", ["reportIn"]],
  ["it is reachable just before 20 s", [at(19_999)], "reachable", []],
  ["at 20 s it moves to quarantine", [at(20_000)], "quarantine", [
    "reportQuarantine",
  ]],
  ["until 30 s", [at(20_000), at(29_999)], "quarantine", []],
  [
    "then unreachable",
    [at(20_000), at(30_000)],
    "unreachable",
    ["reportUnreachable"],
  ],
  [
    "at 180 s it is dropped and leaves",
    [at(20_000), at(30_000), at(180_000)],
    "dropped",
    ["reportDrop", "reportOut"],
  ],
  [
    "a message in quarantine makes it rejoin",
    [at(20_000), alive],
    "reachable",
    ["reportRejoin"],
  ],
  [
    "a message while unreachable makes it rejoin",
    [at(20_000), at(30_000), alive],
    "reachable",
    ["reportRejoin"],
  ],
  ["a message of a reachable member changes nothing", [alive], "reachable", []],
  [
    "it passes through every stage after the host slept",
    [at(1_000_000)],
    "quarantine",
    ["reportQuarantine"],
  ],
  ["it ends when it leaves", [exit], "left", ["reportLeft"]],
  ["it can leave from quarantine", [at(20_000), exit], "left", ["reportLeft"]],
];

for (const [what, events, state, effects] of table) {
  Deno.test(`member: ${what}`, () => {
    const step = after(orphan, { record, thresholds }, events);
    assert.equal(step.state, state);
    assert.deepEqual(step.effects, effects);
  });
}
