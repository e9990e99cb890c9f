import assert from "node:assert/strict";
import type {
  AckFrame,
  DataFrame,
  Frame,
} from "../../../../src/wire/gossiperl/frames.ts";
import { ack, data, us } from "./frames.ts";
import { LoneNode, unicast } from "./lone_node.ts";

/** A node that knows the nodes 1, 2 and 3 and the client 4. */
function routed(settings = {}) {
  const node = new LoneNode(settings);
  const [a, b, c] = [node.node("a", 1), node.node("b", 2), node.node("c", 3)];
  const client = node.client("door", 4);
  function route(frame: DataFrame | AckFrame, nowMs = node.nowMs) {
    node.nowMs = nowMs;
    node.streams.router.send(frame);
    return node.sent();
  }
  return { node, a, b, c, client, route };
}

const calm = ack(us, 1);
const urgent = ack(us, 1, { isUrgent: true });
const relay = (from: number, to: number): Frame => ({
  kind: "relay",
  from,
  to,
  revision: 0,
  frame: data(from, [to]),
});

Deno.test("shared data takes the group once, and goes to each client", () => {
  const { route } = routed();
  assert.deepEqual(route(data(us, [1, 2, 4], { isShared: true })), [
    "data to 4",
    "data to group",
  ]);
});

Deno.test("other frames take unicast, once for a node and its clients", () => {
  const { a, route } = routed();
  a.subscribeClient("lamp", 11, "t");
  assert.deepEqual(route(data(us, [1, 11, 2])), ["data to 1", "data to 2"]);
});

Deno.test("a session that is unknown or has ended gets nothing", () => {
  const { a, route } = routed();
  a.leave();
  assert.deepEqual(route(data(us, [1, 9])), []);
});

Deno.test("a node on this host is reached only through the group", () => {
  const { node, route } = routed();
  node.streams.router.ownAddress = "10.0.0.1";
  assert.deepEqual(route(calm), ["ack to group"]);
});

Deno.test("at an exit, frames for nodes take the group if there is one", () => {
  for (const [settings, path] of [[{}, "group"], [unicast, "1"]] as const) {
    const { node, route } = routed(settings);
    node.streams.output.isExiting = true;
    assert.deepEqual(
      [route(calm), route(ack(us, 4))],
      [[`ack to ${path}`], ["ack to 4"]],
    );
  }
});

Deno.test("after a timeout, frames take both paths, with a ping every 250 ms", () => {
  const { route } = routed();
  assert.deepEqual(route(urgent), ["ping to 1", "ack to 1", "ack to group"]);
  assert.deepEqual(route(calm, 249), ["ack to 1", "ack to group"]);
  assert.deepEqual(route(calm, 250), ["ping to 1", "ack to 1", "ack to group"]);
});

Deno.test("while unicast is in doubt, segments take only the group", () => {
  const { route } = routed();
  route(urgent);
  assert.deepEqual(route(data(us, [1])), ["data to group"]);
});

Deno.test("a pong ends the doubt, and for a second no timeout renews it", () => {
  const { a, route } = routed();
  route(urgent);
  assert.deepEqual(a.send({ kind: "pong", to: us }), []);
  assert.deepEqual(
    [route(urgent, 999), route(calm, 1_000)],
    [["ack to 1"], ["ack to 1"]],
  );
  assert(route(urgent).includes("ack to group"));
});

Deno.test("the path to a client is never in doubt", () => {
  assert.deepEqual(routed().route({ ...urgent, to: 4 }), ["ack to 4"]);
});

Deno.test("only a ping for this node gets a pong", () => {
  const { a } = routed();
  assert.deepEqual(a.send({ kind: "ping", to: us }, { kind: "ping", to: 2 }), [
    "pong to 1",
  ]);
});

Deno.test("the answer to urgent data takes both paths", () => {
  assert(
    routed().a.send(data(1, [us], { isUrgent: true })).includes("ack to group"),
  );
});

Deno.test("a unicast overlay tries the other nodes as relays in turn", () => {
  const { route } = routed(unicast);
  assert.deepEqual([0, 250, 500].map((ms) => route(urgent, ms).at(-1)), [
    "relay to 2",
    "relay to 3",
    "relay to 2",
  ]);
});

Deno.test("a relayed frame arrives, and its relay is used for the way back", () => {
  const { node, c, route } = routed(unicast);
  c.send(relay(1, us));
  assert.deepEqual(node.dispatched, ["e0 from a"]);
  assert.deepEqual(route(urgent).at(-1), "relay to 3");
});

Deno.test("after a pause of two seconds, relaying needs a new timeout", () => {
  const { route } = routed(unicast);
  route(urgent);
  assert.deepEqual(route(calm, 2_000), ["ack to 1"]);
});

Deno.test("a node relays only what one running node sends to another", () => {
  const { a, c, client } = routed(unicast);
  c.leave();
  assert.deepEqual(a.send(relay(1, 2)), ["relay to 2"]);
  assert.deepEqual(
    a.send(relay(3, 2), relay(1, 3), relay(1, 4), relay(1, 9)),
    [],
  );
  assert.deepEqual(client.send(relay(4, 2)), []);
});

Deno.test("each running client gets its part of a frame once, and the node doesn't acknowledge for it", () => {
  const { node, a } = routed();
  node.client("gone", 5).leave();
  assert.deepEqual(a.send(data(1, [2, 4, 4, 5, 9])), ["data to 4"]);
  assert.deepEqual(node.frames, [data(1, [4])]);
});

Deno.test("a node passes on the acknowledgements of its clients, and no others", () => {
  const { b, client } = routed();
  assert.deepEqual(client.send(ack(4, 1)), ["ack to 1"]);
  assert.deepEqual([client.send(ack(2, 1)), b.send(ack(2, 1))], [[], []]);
});
