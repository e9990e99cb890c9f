import assert from "node:assert/strict";
import { changeText } from "../../../src/inspector/page/actor/json_text.ts";
import { labelOf } from "../../../src/inspector/page/cluster/member_label.ts";
import { isInSubject } from "../../../src/inspector/page/cluster/places.ts";
import {
  idText,
  withShortIds,
} from "../../../src/inspector/page/durable/ids.ts";
import { stepText } from "../../../src/inspector/page/durable/step_text.ts";
import { childId } from "../../../src/durable/format/relatives.ts";

const uuid = "9bb1c044-313c-42ff-8190-f4c7610d72d5";

Deno.test("a member with a generated name is called after its node, or else its host", () => {
  const name = `town0.0.0.0:6666@${uuid}`, address = "10.0.0.2:6666";
  const nodes = new Map([[name, "west@h"], ["printer", "east@h"]]);
  assert.equal(labelOf({ name, address }, nodes), "west@h");
  assert.equal(labelOf({ name, address }, new Map()), "10.0.0.2 9bb1");
  assert.equal(labelOf({ name: "printer", address }, nodes), "printer");
});

Deno.test("only the generated keys of children are shortened", () => {
  const child = childId("ship", uuid);
  assert.equal(idText(child), "ship/9bb1c044");
  assert.equal(idText(`order/${uuid}`), `order/${uuid}`);
  assert.equal(
    withShortIds(`Waits for ${child} and ${child}.`),
    "Waits for ship/9bb1c044 and ship/9bb1c044.",
  );
});

Deno.test("a tab of the cluster has only its own members, peers or connections", () => {
  const paths = [
    "overlays/old town/members/pool/a",
    "overlays/old town/multicast",
    "overlays/old/members/pool/a",
    "topologies/gossip/peers/pool/a@h",
    "distribution/connections/pool/a@h",
    undefined,
  ];
  const of = (subject?: string) =>
    paths.filter((path) => isInSubject(subject, path));
  assert.deepEqual(of("overlay old town"), [paths[0]]);
  assert.deepEqual(of("topology gossip"), [paths[3]]);
  assert.deepEqual(of("connections"), [paths[4]]);
  assert.deepEqual([...of("nodes"), ...of()], []);
});

Deno.test("a step says which attempt runs or has failed, and when the next one starts", () => {
  const text = (step: Omit<Parameters<typeof stepText>[0], "name" | "work">) =>
    stepText({ name: "pay", work: "book", ...step }, 60_000);
  assert.equal(
    text({ status: "running", attempt: 2, sinceMs: 48_000 }),
    "attempt 2 has run for 12 s",
  );
  assert.equal(text({ status: "running" }), "attempt 1 runs");
  const pausing = { status: "pausing", attempt: 2, attempts: 5 } as const;
  assert.equal(
    text({ ...pausing, atMs: 90_000 }),
    "attempt 2 of 5 failed, next in 30 s",
  );
  assert.equal(
    text({ ...pausing, atMs: 60_000 }),
    "attempt 2 of 5 failed, next is due",
  );
  assert.equal(text({ status: "failed", attempt: 3 }), "attempt 3 failed");
});

Deno.test("a change has only the first digits of a long fraction", () => {
  assert.deepEqual(
    [
      2 / 3,
      0.00001234567891,
      12.345678,
      0.0000123,
      1234567890123,
      1.23456789e-9,
      "0.123456789",
    ].map(changeText),
    [
      "0.6666…",
      "0.00001234…",
      "12.345678",
      "0.0000123",
      "1234567890123",
      "1.23456789e-9",
      '"0.123456789"',
    ],
  );
});
