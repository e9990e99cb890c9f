import assert from "node:assert/strict";
import { Hosts, MEET_MS } from "../../src/protocol/keyed/hosts.ts";
import { Placement } from "../../src/protocol/keyed/placement.ts";
import type { Status } from "../../src/protocol/keyed/status.ts";
import {
  Receipts,
  RECEIPTS_MAX,
} from "../../src/protocol/messaging/keyed_receipts.ts";
import { SENDERS_MAX } from "../../src/protocol/messaging/keyed_senders.ts";
import { begun } from "./begun.ts";

const takers = new Placement("abc");
const keys = Array.from({ length: 50 }, (_, n) => `room/${n}`);

/** A key of a, which would be b's without a. */
const key = keys.find((key) =>
  takers.ownerOf(key) === "a" && new Placement("bc").ownerOf(key) === "b"
)!;

/** The host a, which sees b and c, and has the keys in `own`. */
function rig() {
  const own = new Set<string>(),
    hosts = new Hosts("a", 2_000, (key) => own.has(key));
  const see = (nodes: string) =>
    hosts.see(
      "A",
      new Map([...nodes].map((node) => [node, node.toUpperCase()])),
      new Placement(`a${nodes}`),
    );
  const hear = (node: string, changes: Partial<Status> = {}, listing = {}) => {
    const status = {
      takers: takers.nodes,
      hosts: ["A"],
      doubles: [],
      revision: 0,
      ...{ isListed: true, isSettled: true, isOpen: true, isDone: false },
      ...changes,
    };
    const all = { isFirst: true, added: [], removed: [], ...listing };
    const isHeard = hosts.hear(hosts.others.get(node)!, status, all);
    hosts.judge(0);
    return isHeard;
  };
  const doublesOf = (node: string) =>
    hosts.statusFor(hosts.others.get(node)!, true, false).doubles;
  see("bc");
  return { hosts, own, see, hear, doublesOf };
}

Deno.test("a key starts only if every host says that it is this one's, and that it doesn't have it", () => {
  const { hosts, hear } = rig();
  hear("b");
  assert.equal(hosts.mayStart(key), false);
  assert.equal(hear("c", {}, { isFirst: false }), false);
  for (
    const [status, listing, mayStart] of [
      [{}, {}, true],
      [{ takers: ["b", "c"] }, {}, false],
      [{ takers: ["a", "c"] }, {}, true],
      [{ isListed: false }, {}, false],
      [{}, { added: [key] }, false],
      [{}, { isFirst: false }, false],
      [{}, { isFirst: false, removed: [key] }, true],
      [{}, { added: [key] }, false],
      [{}, {}, true],
    ] as const
  ) {
    hear("c", status, listing);
    assert.equal(
      hosts.mayStart(key),
      mayStart,
      JSON.stringify([status, listing]),
    );
    assert.equal(hosts.mayTake(key), true);
  }
  assert.equal(
    hosts.mayTake(keys.find((key) => takers.ownerOf(key) === "b")!),
    false,
  );
});

Deno.test("a host waits for one that only others see, but not for one that it has seen go", () => {
  const { hosts, see, hear } = rig();
  hear("b", { hosts: ["A", "C", "D"] });
  hear("c");
  assert.equal(hosts.judge(MEET_MS - 1), MEET_MS);
  assert.equal(hosts.isOpen, false);
  assert.equal(hosts.judge(MEET_MS), Infinity);
  assert.equal(hosts.isOpen, true);
  assert.deepEqual(see("b").map(({ node }) => node), ["c"]);
  hosts.judge(MEET_MS);
  assert.equal(hosts.isOpen, true);
});

Deno.test("new hosts that have found only each other go on searching", () => {
  const { hosts, hear } = rig();
  for (const node of "bc") hear(node, { isSettled: false });
  assert.deepEqual([hosts.judge(1_999), hosts.isOpen], [2_000, false]);
  assert.deepEqual([hosts.judge(2_000), hosts.isOpen], [Infinity, true]);
});

Deno.test("the owner tells hosts of second copies, as long as there are any", () => {
  const { hosts, own, hear, doublesOf } = rig();
  hear("b", {}, { added: [key] });
  assert.deepEqual(doublesOf("b"), []);
  hear("c", {}, { added: [key] });
  assert.deepEqual([doublesOf("b"), doublesOf("c")], [[key], [key]]);
  hear("c");
  assert.deepEqual([doublesOf("b"), doublesOf("c")], [[], []]);
  own.add(key);
  hosts.noteDouble(key);
  assert.deepEqual([doublesOf("b"), doublesOf("c")], [[key], []]);
});

Deno.test("a key remembers a limited number of requests and senders", () => {
  const receipts = new Receipts();
  const requests = Array.from(
    { length: RECEIPTS_MAX + 1 },
    (_, n) => begun(receipts, `${n}`),
  );
  for (let n = 0; n <= SENDERS_MAX; n++) receipts.senders.isNew(`${n}`, 5);
  receipts.end(requests[0]!, "snapshot", 0);
  receipts.end(requests[1]!, [3, "7"], 0);
  const moved = new Receipts(receipts.packed());
  assert.deepEqual(["0", "1", "2"].map((id) => moved.find(id)), [
    undefined,
    [3, "7"],
    [4, '"stopped",null'],
  ]);
  assert.deepEqual(
    [
      moved.senders.isNew("1", 5),
      moved.senders.isNew("1", 6),
      moved.senders.isNew("0", 5),
    ],
    [false, true, true],
  );
});
