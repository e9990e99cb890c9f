import assert from "node:assert/strict";
import { subscriptionOf } from "../../../../src/protocol/overlay/patterns.ts";
import { us } from "./frames.ts";
import { LoneNode } from "./lone_node.ts";

const unnamed = (digit: string) => `0.0.0.0:6666@${digit.repeat(36)}`;
const rowsOf = ({ streams }: LoneNode) =>
  streams.directory.rows(() => 1).map((row) =>
    `${row.eventType} ${row.memberName} ${row.origin}`
  );

Deno.test("the end of a subscription drops and reports only its events", () => {
  const node = new LoneNode();
  const a = node.node("a", 1, "t", "u");
  node.publish("t", "u");
  a.unsubscribe("t");
  assert.deepEqual(
    [node.outcomes(), node.backlog(1), node.sessionsOf("t")],
    [["t unsubscribed"], ["u"], []],
  );
});

Deno.test("a node's goodbye ends its own subscriptions, but the events of its clients wait", () => {
  const node = new LoneNode();
  const a = node.node("a", 1, "t");
  a.subscribeClient("lamp", 11, "t");
  node.publish("t");
  a.leave();
  assert.deepEqual(
    [node.outcomes(), node.sessionsOf("t"), node.run()],
    [["t unsubscribed"], [11], []],
  );
  node.node("a", 2).subscribeClient("lamp", 12, "t");
  assert.deepEqual(node.backlog(12), ["t"]);
});

Deno.test("a restarted member inherits the events of each type when it subscribes to that", () => {
  const node = new LoneNode();
  node.node("a", 1, "t", "u");
  node.publish("t", "u");
  const next = node.node("a", 2, "t");
  assert.deepEqual([node.backlog(2), node.sessionsOf("t")], [["t"], [2]]);
  next.subscribe("u");
  assert.deepEqual([node.backlog(2), node.outcomes()], [["u"], []]);
});

Deno.test("a gap is inherited with its subscription, and not with another", () => {
  const node = new LoneNode({ redelivery_age_max: 1 });
  node.node("a", 1, "t");
  node.publish("t");
  node.sweep(1_000);
  const next = node.node("a", 2, "other");
  assert.deepEqual(node.backlog(2), []);
  next.subscribe("t");
  assert.deepEqual(node.backlog(2), ["gap"]);
});

Deno.test("a narrow subscription takes only its part of a wildcard's backlog", () => {
  const node = new LoneNode();
  const { directory } = node.streams;
  node.node("a", 1, subscriptionOf("*"));
  node.publish("t", "u");
  node.node("a", 2, "t");
  assert.deepEqual([node.backlog(1), node.backlog(2)], [["u"], ["t"]]);
  assert.deepEqual(
    ["t", "u"].map((type) =>
      directory.isTakenOver(directory.subscriber(1)!, type)
    ),
    [true, false],
  );
});

Deno.test("subscriptions that a restarted member doesn't renew in 20 s end, and leave a gap", () => {
  const node = new LoneNode();
  node.node("a", 1, "t");
  node.publish("t");
  const next = node.node("a", 2);
  node.sweep(20_000);
  assert.deepEqual(node.outcomes(), [], "the successor may have died");
  next.send();
  node.sweep(20_000);
  assert.deepEqual(node.outcomes(), ["t unsubscribed"]);
  next.subscribe("t");
  assert.deepEqual(node.backlog(2), ["gap"]);
});

Deno.test("a goodbye also ends what earlier runs have left", () => {
  const node = new LoneNode();
  node.node("a", 1, "t");
  node.node("a", 2).leave();
  assert.deepEqual(node.sessionsOf("t"), []);
});

Deno.test("a silent member is forgotten, and returns to a gap only if something was published", () => {
  for (const types of [[], ["t"]]) {
    const node = new LoneNode();
    node.node("a", 1, "t");
    node.sweep(59_999);
    assert.deepEqual(node.sessionsOf("t"), [1]);
    node.sweep(60_000);
    assert.deepEqual(
      [node.sessionsOf("t"), node.streams.directory.linkTo("a")],
      [[], undefined],
    );
    node.publish(...types);
    node.node("a", 2, "t");
    assert.deepEqual(node.backlog(2), types.map(() => "gap"));
  }
});

Deno.test("a replaced session that speaks again is a clone, and has a gap for what the other took", () => {
  const node = new LoneNode();
  const first = node.node("a", 1, "t");
  node.publish("t");
  node.node("a", 2, "t");
  first.send();
  assert.deepEqual([node.sessionsOf("t"), node.backlog(1)], [[2, 1], ["gap"]]);
});

Deno.test("running clones neither take nor block each other's events", () => {
  const node = new LoneNode();
  const { directory } = node.streams;
  const first = node.node("a", 1, "t");
  const second = node.node("a", 2);
  first.send();
  node.publish("t");
  second.subscribe("t");
  assert.deepEqual(node.backlog(1), ["t"]);
  assert(!directory.isTakenOver(directory.subscriber(1)!, "t"));
});

Deno.test("a session that returns after its goodbye has a gap", () => {
  const node = new LoneNode();
  const a = node.node("a", 1, "t");
  a.leave();
  node.publish("t");
  a.send();
  assert.deepEqual(node.backlog(1), ["gap"]);
});

Deno.test("after a goodbye, the next run has a gap only if it has missed an event of its type", () => {
  for (const [type, backlog] of [["t", ["gap"]], ["u", []]] as const) {
    const node = new LoneNode();
    node.node("a", 1, "t").leave();
    node.publish(type);
    node.node("a", 2, "t");
    assert.deepEqual(node.backlog(2), backlog);
  }
});

Deno.test("an event between the end of a listener and the goodbye counts as missed", () => {
  const node = new LoneNode();
  const a = node.node("a", 1, "t");
  a.unsubscribe("t");
  node.publish("t");
  a.leave();
  node.node("a", 2, "t");
  assert.deepEqual(node.backlog(2), ["gap"]);
});

Deno.test("a client of another node is gone with its last subscription, and its next run has a gap", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  a.subscribeClient("lamp", 11, "t");
  a.unsubscribe("t", 11);
  assert.deepEqual(node.streams.directory.subscriber(11), undefined);
  node.publish("t");
  a.subscribeClient("lamp", 12, "t");
  assert.deepEqual(node.backlog(12), ["gap"]);
});

Deno.test("a restarted client of another node inherits its events", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  a.subscribeClient("lamp", 11, "t");
  node.publish("t");
  a.pages.remove("t", 11);
  a.subscribeClient("lamp", 12, "t");
  assert.deepEqual([node.backlog(12), node.outcomes()], [["t"], []]);
});

Deno.test("a node announces the subscriptions of its clients until they leave", () => {
  const node = new LoneNode();
  const door = node.client("door", 4, "t");
  assert.deepEqual(
    node.streams.pages.latest().map(({ client, types }) => [client, types]),
    [["door", ["t"]]],
  );
  door.leave();
  assert.deepEqual(node.streams.pages.size, 0);
});

Deno.test("a node speaks only for itself and its clients", () => {
  const node = new LoneNode();
  node.node("a", 1);
  node.node("b", 2).subscribeClient("lamp", 1, "t");
  node.node("c", 1, "t");
  assert.deepEqual(node.sessionsOf("t"), []);
});

Deno.test("a session that a client has already is refused", () => {
  const node = new LoneNode();
  node.node("a", 1).subscribeClient("lamp", 11, "t");
  const b = node.node("b", 11, "u");
  assert.deepEqual([node.refused, b.link], [["name_taken"], undefined]);
  assert.deepEqual(b.send({ kind: "ping", to: us }), []);
});

Deno.test("subscriptions beyond the limit are refused", () => {
  const node = new LoneNode({ subscriptions_max: 2 });
  node.node("a", 1, "t", "u", "v");
  assert.deepEqual(
    [node.refused, node.sessionsOf("v")],
    [["subscriptions_full"], []],
  );
});

Deno.test("a page beyond the memory for pages is refused", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  a.pages.add("t", 1);
  a.send({
    ...a.pages.latest()[0]!,
    types: Array(1_024).fill("t".repeat(65_536)),
  });
  assert.deepEqual(node.refused, ["subscriptions_full"]);
});

Deno.test("rows name a remote client by its node, and leave out members that have left", () => {
  const node = new LoneNode();
  const a = node.node("a", 1);
  a.subscribeClient("lamp", 11, "t");
  node.client("door", 4, "u");
  assert.deepEqual(rowsOf(node), ["t a a", "u door us"]);
  a.leave();
  assert.deepEqual(rowsOf(node), ["u door us"]);
});

Deno.test("a node without a name has moved after five seconds of silence at its old address", () => {
  for (const [nowMs, backlog] of [[5_999, []], [6_000, ["t"]]] as const) {
    const node = new LoneNode();
    const a = node.node(unnamed("1"), 1, "t");
    node.nowMs = 1_000;
    a.send();
    node.nowMs = nowMs;
    a.member.endpoint = { address: "10.0.0.2", port: 6666 };
    assert.deepEqual(a.send({ kind: "ping", to: us }), ["pong to 2"]);
    node.publish("t");
    node.node(unnamed("2"), 2, "t");
    assert.deepEqual(node.backlog(2), backlog);
  }
});

Deno.test("a page that adds no subscription doesn't use up a gap", () => {
  const node = new LoneNode();
  node.node("a", 1, "t");
  node.sweep(60_000);
  const next = node.node("a", 2);
  next.pages.add("t", 2);
  next.unsubscribe("t");
  node.publish("t");
  next.subscribe("t");
  assert.deepEqual(node.backlog(2), ["gap"]);
});
