import assert from "node:assert/strict";
import type { AnyActorLogic } from "xstate";
import { overlayClientMachine } from "../../../actors/overlay/client.ts";
import { ClientSession } from "../../../src/protocol/overlay/client_session.ts";
import { resolveClientSettings } from "../../../src/protocol/overlay/client_settings.ts";
import { noSocket, own, received, startActor } from "./overlay_actor.ts";

const logic = overlayClientMachine.provide({
  actors: { socket: noSocket },
}) as AnyActorLogic;
const node = "127.0.0.1";
const toNode = "to 127.0.0.1:6667";

/** A client with an open port. The id of its first digest is `id-1`. */
function started() {
  let ids = 0;
  const settings = resolveClientSettings({
    port: 6667,
    member_name: "c",
    symmetric_key: "k",
    secret: "s",
  });
  const session: ClientSession = new ClientSession(settings, {
    nowMs: () => harness.clock.nowMs(),
    wallMs: (atMs) => harness.clock.wallMs(atMs),
    random: () => 0.5,
    uuid: () => `id-${++ids}`,
  });
  const harness = startActor("client", logic, undefined, { session });
  const first = harness.ready();
  assert.deepEqual(first, [`sends digest ${toNode}`]);
  const answer = (offSeconds = 0) => {
    const ack = received(
      {
        type: "digestAck",
        name: "n",
        heartbeat: Math.floor(harness.clock.nowMs() / 1_000) + offSeconds,
        replyId: "id-1",
        membership: [],
      } as never,
      node,
      6667,
    ) as { value: object };
    const trailer = {
      session: 1,
      clientPort: 0,
      revision: 0,
      wantsLists: false,
      frames: [],
    };
    return { ...ack, value: { ...ack.value, trailer } };
  };
  const state = () => harness.actor.getSnapshot().value.node;
  return { ...harness, answer, state, session };
}

const fromNode = (digest: { readonly type: string }) =>
  received(digest, node, 6667);

Deno.test("client: connects with the first answer and reports only that one", () => {
  const { send, answer, state } = started();
  assert.equal(state(), "connecting");
  assert.deepEqual(send(answer()), ["emits node.connected"]);
  assert.equal(state(), "connected");
  assert.deepEqual(send(answer()), []);
});

Deno.test("client: sends a digest every 2 s, and loses the node after 7 s without an answer", () => {
  const { send, answer, advance, state } = started();
  send(answer());
  assert.deepEqual(advance(6_999), Array(3).fill(`sends digest ${toNode}`));
  assert.deepEqual(advance(1), ["emits node.lost"]);
  assert.equal(state(), "lost");
  assert.deepEqual(send(answer()), ["emits node.connected"]);
});

Deno.test("client: loses a node whose clock differs by more than 5 s", () => {
  const { send, answer, state } = started();
  send(answer(5));
  assert.equal(state(), "connected");
  assert.deepEqual(send(answer(-6)), ["emits node.lost"]);
  assert.deepEqual(send(answer(6)), []);
  assert.equal(state(), "lost");
});

Deno.test("client: subscribes at once, again without a confirmation, and again after losing the node", () => {
  const { send, answer, advance } = started();
  const subscribe = [`sends digestSubscribe ${toNode}`];
  const add = { type: "subscription.add", eventType: "member_in" };
  assert.deepEqual(send(add), [], "not connected yet");
  assert.deepEqual(send(answer()), ["emits node.connected", ...subscribe]);
  assert.deepEqual(send(answer()), subscribe);
  const eventTypes = ["member_in"];
  const type = "digestSubscribeAck";
  send(fromNode({ type, heartbeat: 1, replyId: "x", eventTypes } as never));
  assert.deepEqual(send(answer()), []);
  advance(7_000);
  assert.deepEqual(send(answer()), ["emits node.connected", ...subscribe]);
});

Deno.test("client: delivers an envelope once and acknowledges every copy", () => {
  const { send, answer } = started();
  send(answer(), { type: "subscription.add", eventType: "chat" });
  const ack = `sends digestForwardedAck ${toNode}`;
  assert.deepEqual(send(fromNode(own())), [ack, "emits envelope.delivered"]);
  assert.deepEqual(send(fromNode(own())), [ack]);
});

Deno.test("client: doesn't acknowledge an event without a subscription, and unsubscribes", () => {
  const { send } = started();
  assert.deepEqual(send(fromNode(own("noise"))), [
    `sends digestUnsubscribe ${toNode}`,
  ]);
});

Deno.test("client: takes envelopes from its node and from nobody else", () => {
  const { send } = started();
  assert.deepEqual(send(received(own(), node, 9)), []);
  assert.deepEqual(send(received(own(), "10.0.0.2", 6667)), []);
});

Deno.test("client: doesn't take the answer of a gossiperl daemon for a node's", () => {
  const { send, answer, state, session } = started();
  const ack = answer();
  assert.deepEqual(
    send({ ...ack, value: { ...ack.value, trailer: undefined } }),
    [],
  );
  assert.deepEqual([state(), session.hasMetDaemon], ["connecting", true]);
});

Deno.test("client: announces to the node that it leaves", () => {
  const { send } = started();
  assert.deepEqual(send({ type: "overlay.leave" }), [
    `sends digestExit ${toNode}`,
  ]);
});
