/**
 * Peer sockets on a simulated network: delivery, keep-alives and limits.
 *
 * @module
 */
import type { PeerSocketOptions } from "../../../src/ports/distribution/peer_socket_types.ts";
import assert from "node:assert/strict";
import { type AnyActorLogic, createMachine } from "xstate";
import { startTree, supervisor } from "../../../src/otp/mod.ts";
import { AcceptedSocket } from "../../../src/ports/distribution/accepted_socket.ts";
import { answerAfterMs } from "../../../src/ports/distribution/peer_socket.ts";
import {
  peerSocketPort,
} from "../../../src/ports/distribution/peer_socket_port.ts";
import type { TcpListener } from "../../../src/ports/world.ts";
import { type Simulation, simulation } from "../../../src/sim/mod.ts";
import { encodeActorMessages } from "../../../src/wire/distribution/actor_messages.ts";
import {
  type DistributionMessage,
  encodeHandshake,
  flagsOf,
} from "../../../src/wire/distribution/mod.ts";
import { Pid } from "../../../src/wire/etf/mod.ts";

const flags = flagsOf({ hidden: false });
const pid = new Pid("b@h", 1, 0, 9);
const port = 5_000;

interface SocketEvent {
  readonly type: string;
  readonly reason?: string;
}

function trafficOf() {
  return {
    receivedAtMs: 0,
    sentAtMs: 0,
    isBehind: false,
    ticksReceived: 0,
    framesIn: 0,
    framesOut: 0,
    bytesIn: 0,
    bytesOut: 0,
  };
}

/** A socket that accepted a connection or dials a node, below a machine that records its events. */
function startSocket(
  sim: Simulation,
  host: string,
  input: object,
  limits: Partial<PeerSocketOptions> = {},
) {
  const events: SocketEvent[] = [];
  const delivered: DistributionMessage[] = [];
  const logic = peerSocketPort({
    world: sim.host(host),
    epmdPort: 4_369,
    received: (_, message) => void delivered.push(message),
    messaging: {
      opened: () => {},
      receive: () => {},
      readAhead: () => assert.fail("The connection is never behind"),
    },
    frameBytesMax: 1_000_000,
    oversized: () => false,
    queueBytesMax: 16_000_000,
    ...limits,
  });
  const traffic = trafficOf();
  const owner = createMachine({
    invoke: {
      src: logic as AnyActorLogic,
      id: "socket",
      input: { ...input, traffic },
    },
    on: {
      "*": {
        // deno-lint-ignore no-explicit-any -- any event
        actions: ({ event }: any) => {
          if (!event.type.startsWith("xstate.")) events.push(event);
        },
      },
    },
  });
  const tree = startTree(
    supervisor({
      id: "root",
      strategy: "one_for_one",
      children: [
        { id: "owner", logic: owner },
      ],
    }),
    { clock: sim.clock },
  );
  const machine = tree.root.system.get("owner");
  return {
    events,
    delivered,
    traffic,
    tree,
    send: (command: object) =>
      machine.getSnapshot().children.socket.send(command),
    types: () => events.map(({ type }) => type),
  };
}

/** Two established connections, the second of which was accepted. `limits` apply to the first. */
function pair(sim: Simulation, limits: Partial<PeerSocketOptions> = {}) {
  const [a, b] = ["10.0.0.1", "10.0.0.2"] as const;
  let accepted: ReturnType<typeof startSocket> | undefined;
  const listening = { listening() {}, failed() {} };
  const listener: TcpListener = sim.host(b).tcp.listen(
    { address: "0.0.0.0", port },
    {
      ...listening,
      accepted(socket) {
        const claimed = new AcceptedSocket(socket);
        accepted = startSocket(sim, b, { accepted: claimed });
        assert.ok(claimed.owner);
        return claimed.owner;
      },
    },
  );
  let first: ReturnType<typeof startSocket> | undefined;
  let claimed: AcceptedSocket | undefined;
  const socket = sim.host(a).tcp.connect(
    { host: b, port },
    {
      opened() {
        claimed = new AcceptedSocket(socket);
        first = startSocket(sim, a, { accepted: claimed }, limits);
      },
      received: (bytes) => claimed?.owner?.received(bytes),
      drained: () => claimed?.owner?.drained(),
      closed: (failure) => claimed?.owner?.closed(failure),
    },
  );
  sim.advance(100);
  assert.ok(first && accepted);
  for (const [one, peer] of [[first, "b@h"], [accepted, "a@h"]] as const) {
    one.send({ type: "socket.establish", peer, flags });
  }
  return {
    first,
    second: accepted,
    end() {
      first?.tree.stop();
      accepted?.tree.stop();
      listener.close();
      sim.advance(2_000);
      assert.deepEqual(sim.network.openSockets(), []);
    },
  };
}

function message(value: unknown): object {
  const sent = { type: "send", to: pid, message: value };
  return { type: "message.send", message: sent };
}

Deno.test("a socket delivers messages in order without its machine, and splits large ones", () => {
  const sim = simulation({ seed: 1 });
  const { first, second, end } = pair(sim);
  for (let i = 0; i < 100; i++) first.send(message(i));
  first.send(message(new Uint8Array(500_000)));
  first.send(message(100));
  sim.advance(1_000);
  const values = second.delivered.map((message) =>
    "message" in message ? message.message : undefined
  );
  assert.deepEqual(values.slice(0, 100), values.slice(0, 100).map((_, i) => i));
  assert.equal((values[100] as Uint8Array).length, 500_000);
  assert.equal(values[101], 100);
  assert.equal(second.traffic.framesIn, 102);
  assert.equal(first.traffic.framesOut, 102);
  assert.deepEqual(second.types(), []);
  end();
});

Deno.test("a socket answers data with a keep-alive, at most once a second, and then falls silent", () => {
  const sim = simulation({ seed: 1 });
  const { first, second, end } = pair(sim);
  sim.advance(answerAfterMs);
  for (let i = 0; i < 50; i++) {
    first.send(message(i));
    sim.advance(100);
  }
  const { ticksReceived } = first.traffic;
  assert.ok(ticksReceived >= 4 && ticksReceived <= 6, String(ticksReceived));
  sim.advance(60_000);
  assert.ok(first.traffic.ticksReceived <= ticksReceived + 1);
  assert.ok(second.traffic.ticksReceived <= 1);
  end();
});

Deno.test("a socket reports when too much waits, and when that is over", () => {
  const sim = simulation({ seed: 1 });
  const { first, second, end } = pair(sim);
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  for (let i = 0; i < 12; i++) first.send(message(new Uint8Array(500_000)));
  assert.deepEqual(first.types(), ["socket.busy"]);
  sim.advance(2_000);
  sim.network.heal();
  sim.advance(30_000);
  assert.deepEqual(first.types(), ["socket.busy", "socket.drained"]);
  assert.equal(second.delivered.length, 12);
  end();
});

Deno.test("a socket closes a connection with too much waiting data", () => {
  const sim = simulation({ seed: 1 });
  const { first, end } = pair(sim, { queueBytesMax: 5_000_000 });
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  for (let i = 0; i < 14; i++) first.send(message(new Uint8Array(500_000)));
  assert.deepEqual(first.types(), ["socket.busy", "socket.closed"]);
  assert.equal(first.events.at(-1)?.reason, "send_queue_full");
  sim.network.heal();
  end();
});

Deno.test("a socket refuses frames that are too large and invalid, and drops messages that can't be encoded", () => {
  const sim = simulation({ seed: 1 });
  const { first, second, end } = pair(sim);
  first.send(message(() => {}));
  first.send(message(1));
  sim.advance(1_000);
  assert.deepEqual(first.types(), ["message.unsendable"]);
  assert.equal(second.delivered.length, 1);
  first.send(message(new Uint8Array(2_000_000)));
  sim.advance(5_000);
  assert.deepEqual(second.events.map(({ type, reason }) => [type, reason]), [
    ["frame.refused", "too_large"],
  ]);
  end();
});

Deno.test("an accepted connection can be claimed once", () => {
  const sim = simulation({ seed: 1 });
  const socket = sim.host("10.0.0.1").tcp.connect(
    { host: "10.0.0.2", port },
    { opened() {}, received() {}, drained() {}, closed() {} },
  );
  const accepted = new AcceptedSocket(socket);
  assert.ok(!accepted.owner);
  const owner = { received() {}, drained() {}, closed() {} };
  assert.equal(accepted.claim(owner), socket);
  assert.throws(() => accepted.claim(owner), /has an owner already/);
  socket.destroy();
});

/** A socket whose peer writes any bytes. It takes messages between actors, except `["invalid"]`. */
function writtenTo(sim: Simulation) {
  const taken: unknown[] = [];
  const messaging = {
    readAhead: () => assert.fail("The connection is never behind"),
    opened() {},
    receive(_: string, [first]: readonly unknown[]) {
      if (first === "invalid") throw new TypeError("Invalid message");
      taken.push(first);
    },
  };
  const host = "10.0.0.2";
  let own!: ReturnType<typeof startSocket>;
  const listener = sim.host(host).tcp.listen(
    { address: "0.0.0.0", port },
    {
      listening() {},
      failed() {},
      accepted(socket) {
        const accepted = new AcceptedSocket(socket);
        own = startSocket(sim, host, { accepted }, { messaging });
        return accepted.owner;
      },
    },
  );
  const peer = sim.host("10.0.0.1").tcp.connect(
    { host, port },
    { opened() {}, received() {}, drained() {}, closed() {} },
  );
  sim.advance(100);
  return {
    taken,
    events: own.events,
    establish: () => own.send({ type: "socket.establish", peer: "a@h", flags }),
    write(...frames: Uint8Array[]) {
      peer.write(Uint8Array.from(frames.flatMap((frame) => [...frame])));
      sim.advance(100);
    },
    [Symbol.dispose]() {
      own.tree.stop();
      peer.destroy();
      listener.close();
    },
  };
}

const badMessages = { type: "frame.refused", reason: "bad_actor_messages" };

Deno.test("a socket delivers nothing after an invalid message between actors", () => {
  using socket = writtenTo(simulation({ seed: 1 }));
  socket.establish();
  socket.write(
    encodeActorMessages('[1],["invalid"],[2]'),
    encodeActorMessages("[3]"),
  );
  assert.deepEqual(socket.taken, [1]);
  assert.deepEqual(socket.events, [badMessages]);
});

Deno.test("a socket refuses messages between actors that are not in an array", () => {
  using socket = writtenTo(simulation({ seed: 1 }));
  socket.establish();
  const frame = encodeActorMessages("ab");
  frame.set(new TextEncoder().encode('"ab"'), frame.length - 4);
  socket.write(frame);
  assert.deepEqual(socket.taken, []);
  assert.deepEqual(socket.events, [badMessages]);
});

Deno.test("messages that arrive with a frame of the handshake are delivered as soon as the connection is established", () => {
  using socket = writtenTo(simulation({ seed: 1 }));
  socket.write(
    encodeHandshake({ type: "name", flags, creation: 1, name: "a@h" }, 2),
    encodeActorMessages("[1]"),
  );
  assert.deepEqual(socket.taken, []);
  socket.establish();
  assert.deepEqual(socket.taken, [1]);
});
