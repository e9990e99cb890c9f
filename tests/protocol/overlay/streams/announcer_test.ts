import assert from "node:assert/strict";
import { sync, us } from "./frames.ts";
import { LoneNode, Peer, unicast } from "./lone_node.ts";

/** The times up to `endMs` at which such a frame leaves. */
function timesOf(node: LoneNode, text: string, endMs: number): number[] {
  const times: number[] = [];
  for (let ms = node.nowMs; ms <= endMs; ms += 5) {
    if (node.run(ms).includes(text)) times.push(ms);
  }
  return times;
}

/** A node that has missed a page of the node 1. */
function behind() {
  const node = new LoneNode();
  const a = node.node("a", 1);
  a.pages.add("t", 1);
  a.send();
  return { node, a };
}

Deno.test("a change goes to the group, and is repeated seven times", () => {
  const node = new LoneNode();
  node.streams.setSubscribed("t", true);
  assert.deepEqual(timesOf(node, "page to group", 5_000), [
    0,
    30,
    70,
    130,
    250,
    500,
    1_000,
    2_000,
  ]);
});

Deno.test("a unicast node gets a change until it confirms it", () => {
  const node = new LoneNode(unicast);
  const a = node.node("a", 1);
  a.send(sync(0));
  node.streams.setSubscribed("t", true);
  assert.deepEqual(node.run(), ["page to 1", "sync to 1"]);
  assert(node.run(30).includes("page to 1"));
  a.send(sync(1));
  assert.deepEqual(node.streams.run(31), Infinity);
});

Deno.test("a missing page is requested at once, then on both paths, and ever less often", () => {
  const { node } = behind();
  assert.deepEqual(node.run(), ["sync to 1"]);
  assert.deepEqual(timesOf(node, "sync to group", 400), [
    30,
    60,
    90,
    120,
    150,
    180,
    210,
    255,
    325,
  ]);
});

Deno.test("further datagrams don't hasten the request for a page", () => {
  const { node, a } = behind();
  node.run();
  a.send();
  assert.deepEqual(node.run(29), []);
});

Deno.test("requests end with the page, with a goodbye, and when the member is forgotten", () => {
  const ends = [
    (a: Peer) => a.announce(),
    (a: Peer) => a.leave(),
    (a: Peer) => a.to.sweep(60_000),
  ];
  for (const end of ends) {
    const { node, a } = behind();
    end(a);
    assert.deepEqual(node.run(), []);
  }
});

Deno.test("pages that are on their way are requested only after 30 ms", () => {
  const { node, a } = behind();
  a.pages.add("u", 11, "lamp");
  a.send(a.pages.since(0)[0]!);
  assert.deepEqual(timesOf(node, "sync to 1", 30), [30]);
});

Deno.test("a node's sync gets the later pages, and a confirmation on request; a client's gets nothing", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  node.streams.setSubscribed("t", true);
  assert.deepEqual(
    [a.send(sync(0)), a.send(sync(1, true))],
    [["page to 1"], ["sync to 1"]],
  );
  assert.deepEqual(node.client("door", 4).send(sync(0, true)), []);
});

Deno.test("a member gets 256 answers to syncs a second", () => {
  const node = new LoneNode();
  assert.deepEqual(
    node.node("a", 1).send(...Array(300).fill(sync(0, true))).length,
    256,
  );
});

Deno.test("a query is answered if it doesn't list this node, at most every 20 ms", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  node.streams.setSubscribed("t", true);
  assert.deepEqual(a.send({ kind: "query", known: [us] }), []);
  const answers = [0, 19, 20].map((ms) => {
    node.nowMs = ms;
    return a.send({ kind: "query", known: [] });
  });
  assert.deepEqual(answers, [["page to group"], [], ["page to group"]]);
});

Deno.test("a socket that opens sends ten queries, which list the known nodes", () => {
  const node = new LoneNode();
  node.node("a", 1);
  node.streams.opened(() => {});
  node.run();
  assert.deepEqual(node.frames, [{ kind: "query", known: [1], isLate: true }]);
  assert.deepEqual(timesOf(node, "query to group", 1_000).length, 9);
});

Deno.test("sixteen queries of others replace one of ours", () => {
  const node = new LoneNode();
  node.streams.opened(() => {});
  node.run();
  node.node("a", 1).send(...Array(16).fill({ kind: "query", known: [] }));
  assert.deepEqual(timesOf(node, "query to group", 50), [50]);
});

Deno.test("a new client hears from its node at once", () => {
  assert.deepEqual(new Peer(new LoneNode(), "door", 4, "local").send(), [
    "sync to 4",
  ]);
});

Deno.test("a silent unicast node is asked for a sign of life long before it is forgotten", () => {
  const node = new LoneNode(unicast);
  node.node("a", 1);
  node.sweep(14_999);
  assert.deepEqual(node.sent(), []);
  node.sweep(15_000);
  assert.deepEqual(node.sent(), ["sync to 1"]);
});
