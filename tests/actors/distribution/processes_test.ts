import assert from "node:assert/strict";
import { fromCallback } from "xstate";
import { processesMachine } from "../../../actors/distribution/processes.ts";
import {
  type AnyRef,
  fromPort,
  startTree,
  supervisor,
} from "../../../src/otp/mod.ts";
import type { Outcome } from "../../../src/protocol/distribution/effects.ts";
import { ProcessRegistry } from "../../../src/protocol/distribution/process_registry.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";
import { atom, Pid, type Term, tuple } from "../../../src/wire/etf/mod.ts";
import { assertCompleteChart } from "../chart.ts";

const peer = "b@h";

/**
 * The `processes` actor in a tree, next to actors that stand for `connections` and a socket and record their events.
 */
function start(connects = true) {
  const clock = new VirtualClock();
  const nowMs = () => clock.nowMs();
  const registry = new ProcessRegistry({ node: "a@h", creation: 7, nowMs });
  const backlog = { steps: 0, isBusy: false };
  const received: string[] = [];
  const recorder = (name: string) =>
    fromCallback(({ receive }) => {
      receive((event) => {
        const { message, node } = event as unknown as {
          message?: { type: string };
          node?: string;
        };
        received.push(`${name} ${event.type} ${message?.type ?? node}`);
      });
    });
  const messaging = {
    isWaiting: false,
    dueMs: Infinity,
    connected: () => {},
    sweep: () => {},
  };
  const input = {
    registry,
    messaging,
    backlog,
    nowMs,
    connections: "connections",
  };
  const tree = startTree(
    supervisor({
      id: "root",
      strategy: "one_for_one",
      children: [
        { id: "processes", logic: processesMachine, input },
        { id: "socket", logic: recorder("socket") },
        ...connects
          ? [{ id: "connections", logic: recorder("connections") }]
          : [],
      ],
    }),
    { clock },
  );
  const ref = (id: string): AnyRef => tree.root.system.get(id);
  const send = (event: object) => ref("processes").send(event);
  return {
    clock,
    registry,
    backlog,
    tree,
    ref,
    send,
    /** Events that both received since the last call. */
    received: () => received.splice(0),
    up: () =>
      send({
        type: "node.up",
        node: peer,
        socket: ref("socket"),
        hidden: false,
        flags: 0n,
      }),
    state: () => (ref("processes").getSnapshot() as { value: unknown }).value,
    /** Calls a process on the other node, and returns the outcome. */
    call(timeoutMs = 5_000): string[] {
      const outcomes: string[] = [];
      const caller = (outcome: Outcome) =>
        void outcomes.push(outcome.ok ? "answered" : outcome.code);
      const to = { name: "server", node: peer };
      const deadlineMs = nowMs() + timeoutMs;
      const effects = registry.call({ to, request: 1, deadlineMs, caller });
      backlog.steps++;
      send({ type: "effects.due", effects });
      return outcomes;
    },
  };
}

Deno.test("every state of processes has a description", () => {
  assertCompleteChart(processesMachine, ["healthy"]);
});

Deno.test("processes: a message to a connected node goes to its socket", () => {
  const { up, call, received, tree } = start();
  up();
  call();
  assert.deepEqual(received(), [
    "socket message.send monitor",
    "socket message.send reg_send",
  ]);
  tree.stop();
});

Deno.test("processes: a message to an unconnected node requests a connection, and is sent later", () => {
  const { up, call, received, tree } = start();
  call();
  assert.deepEqual(received(), ["connections node.connect b@h"]);
  up();
  assert.deepEqual(received(), [
    "socket message.send monitor",
    "socket message.send reg_send",
  ]);
  tree.stop();
});

Deno.test("processes: without an actor that connects, other nodes are unreachable", () => {
  const { call, tree } = start(false);
  assert.deepEqual(call(), ["noconnection"]);
  tree.stop();
});

Deno.test("processes: a failed attempt is reported at once, unless the other side has connected", () => {
  const { up, send, call, tree } = start();
  const first = call();
  send({ type: "connect.failed", node: peer });
  assert.deepEqual(first, ["noconnection"]);
  const second = call();
  up();
  send({ type: "connect.failed", node: peer });
  assert.deepEqual(second, []);
  send({ type: "node.down", node: peer });
  assert.deepEqual(second, ["noconnection"]);
  tree.stop();
});

Deno.test("processes: timers run only while something waits", () => {
  const { clock, up, call, state, tree } = start();
  up();
  assert.equal(state(), "quiet");
  assert.equal(clock.timersWaiting, 0);
  const outcome = call(250);
  assert.equal(state(), "awaited");
  clock.advance(200);
  assert.deepEqual(outcome, []);
  clock.advance(100);
  assert.deepEqual(outcome, ["timeout"]);
  clock.advance(100);
  assert.equal(state(), "quiet");
  assert.equal(clock.timersWaiting, 0);
  tree.stop();
});

Deno.test("processes: a busy socket makes calls wait until it is drained", () => {
  const { up, send, call, received, tree } = start();
  up();
  send({ type: "node.busy", node: peer });
  call();
  assert.deepEqual(received(), []);
  send({ type: "node.drained", node: peer });
  assert.deepEqual(received(), [
    "socket message.send monitor",
    "socket message.send reg_send",
  ]);
  tree.stop();
});

Deno.test("processes: a call reaches an actor, and its reply the socket, within one step of each", () => {
  const { backlog, registry, ref, up, send, received, tree } = start();
  up();
  const seen: string[] = [];
  const server = fromPort<
    { type: string; reply(answer: Term): void },
    unknown,
    never
  >(
    () => ({
      receive: ({ type, reply }) => {
        seen.push(type);
        reply(1);
        reply(2);
      },
      [Symbol.dispose]() {},
    }),
  );
  tree.root.send({
    type: "child.start",
    spec: { id: "server", logic: server },
  });
  const handle = ref("server");
  registry.started({ name: "server", handle, trapsExits: false });
  const from = new Pid(peer, 1, 0, 3);
  const message = tuple(atom("$gen_call"), tuple(from, 5), 1) as Term;
  const call = { type: "reg_send", from, to: "server", message } as const;
  backlog.steps++;
  send({ type: "effects.due", effects: registry.received(peer, call) });
  assert.deepEqual(seen, ["call"]);
  assert.deepEqual(received(), ["socket message.send send"]);
  tree.stop();
});

Deno.test("processes: a crash of their actor ends connections, but not actors", () => {
  const { registry, backlog, ref, up, send, call, tree } = start();
  up();
  const handle = ref("socket");
  const actor = registry.started({ name: "actor", handle, trapsExits: false });
  const outcome = call();
  backlog.steps = 3;
  const before = ref("processes");
  send({ type: "effects.due", effects: undefined });
  assert.notEqual(ref("processes"), before, "it was started again");
  assert.deepEqual(outcome, ["noconnection"]);
  assert.equal(registry.connections.isUp(peer), false);
  assert.equal(registry.find("actor"), actor);
  assert.equal(backlog.steps, 0);
  tree.stop();
});
