import assert from "node:assert/strict";
import { type AnyActorLogic, createMachine } from "xstate";
import {
  type AnyRef,
  startTree,
  stopChild,
  supervisor,
} from "../../../src/otp/mod.ts";
import { trafficEveryMs, udpPort } from "../../../src/ports/udp/port.ts";
import type {
  Endpoint,
  UdpHandlers,
  UdpNetwork,
  UdpOptions,
} from "../../../src/ports/world.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";

const from: Endpoint = { address: "10.0.0.2", port: 7 };
const options: UdpOptions = {
  address: "0.0.0.0",
  port: 0,
  shared: false,
  broadcast: false,
  receiveBytesMax: 100,
};

Deno.test("the listener receives decoded datagrams with sender and time", () => {
  const { handlers, delivered, clock } = running();
  clock.advance(5);
  handlers().datagram(Uint8Array.of(7), from);
  const value = { type: "number", number: 7 };
  assert.deepEqual(delivered(), [
    { type: "number.received", value, from, atMs: 5 },
  ]);
});

Deno.test("the socket's machine receives control values, and the listener doesn't", () => {
  const { handlers, reported, delivered, clock } = running();
  clock.advance(5);
  handlers().datagram(Uint8Array.of(control), from);
  const value = { type: "control", number: control };
  assert.deepEqual(reported(), [
    { type: "control.received", value, from, atMs: 5 },
  ]);
  assert.deepEqual(delivered(), []);
});

Deno.test("the machine learns of traffic at once after a pause, and then once a second", () => {
  const { handlers, reported, clock } = running();
  const noticed: number[] = [];
  for (let atMs = 0; atMs < 5_000; atMs += 50) {
    // A pause from 2000 to 3950 ms.
    if (atMs < 2_000 || atMs >= 3_950) {
      handlers().datagram(Uint8Array.of(7), from);
    }
    for (const event of reported()) {
      assert.deepEqual(event, { type: "traffic.noticed" });
      noticed.push(atMs);
    }
    clock.advance(50);
  }
  assert.equal(trafficEveryMs, 1_000);
  assert.deepEqual(noticed, [0, 1_000, 3_950, 4_950]);
  assert.equal(clock.timersWaiting, 0, "it uses timestamps instead of timers");
});

Deno.test("invalid datagrams don't count as traffic", () => {
  const { handlers, reported } = running();
  handlers().datagram(Uint8Array.of(200), from);
  const types = (reported() as { type: string }[]).map(({ type }) => type);
  assert.deepEqual(types, ["datagrams.refused"]);
});

Deno.test("a restarted listener receives datagrams", () => {
  const { handlers, delivered, tree } = running();
  const before = tree.root.system.get("listener") as AnyRef;
  before.send({ type: "boom" });
  assert.notEqual(tree.root.system.get("listener"), before);
  handlers().datagram(Uint8Array.of(7), from);
  assert.equal(delivered().length, 1);
});

Deno.test("datagrams without a listener are dropped and counted, and are still traffic", () => {
  for (const listener of ["nobody", undefined]) {
    const { handlers, reported, delivered, clock } = running({ listener });
    for (let i = 0; i < 5; i++) handlers().datagram(Uint8Array.of(7), from);
    const refused = (count: number) => ({
      type: "datagrams.refused",
      reason: "no_listener",
      count,
    });
    assert.deepEqual(reported(), [{ type: "traffic.noticed" }, refused(1)]);
    clock.advance(1_000);
    assert.deepEqual(reported(), [refused(4)]);
    assert.deepEqual(delivered(), []);
  }
});

Deno.test("a listener that crashes on a datagram doesn't affect the port or its machine", () => {
  const { handlers, reported, delivered, tree } = running();
  handlers().datagram(Uint8Array.of(poison), from);
  assert.deepEqual(reported(), [{ type: "traffic.noticed" }]);
  assert.deepEqual(
    tree.lifecycle.recent().filter(({ type }) => type === "crashed")
      .map(({ path }) => path),
    ["listener"],
  );
  delivered();
  handlers().datagram(Uint8Array.of(7), from);
  assert.equal(delivered().length, 1);
});

Deno.test("the first invalid datagram is reported at once, others once a second", () => {
  const { handlers, reported, clock } = running();
  const bad = (code: number) => handlers().datagram(Uint8Array.of(code), from);
  const refused = (count: number, reason = "bad_200") => [
    { type: "datagrams.refused", reason, count },
  ];
  bad(200);
  assert.deepEqual(reported(), refused(1));
  for (let i = 0; i < 1_000; i++) bad(200);
  clock.advance(999);
  assert.deepEqual(reported(), []);
  clock.advance(1);
  assert.deepEqual(reported(), refused(1_000));
  bad(200);
  bad(201);
  assert.deepEqual(reported(), refused(1, "bad_201"), "another reason");
  clock.advance(1_000);
  assert.deepEqual(reported(), refused(1));
  clock.advance(2_000);
  assert.deepEqual(reported(), []);
  assert.equal(clock.timersWaiting, 0, "no timer without refusals");
  bad(200);
  assert.deepEqual(reported(), refused(1), "at once again");
});

Deno.test("values go to all targets of the bound port, or to the given destination", () => {
  const { handlers, send, sent } = running();
  handlers().bound({ address: "0.0.0.0", port: 4_000 });
  send({ type: "datagram.send", value: valueOf(1) });
  send({ type: "datagram.send", value: valueOf(2), to: from });
  assert.deepEqual(sent(), [
    "1 to 224.0.0.1:4000",
    "1 to 224.0.0.2:4000",
    "2 to 10.0.0.2:7",
  ]);
  send({ type: "socket.rejoin" });
  assert.deepEqual(sent(), ["rejoin"]);
});

Deno.test("datagrams that waited together are delivered in order, without the invalid ones", () => {
  const { handlers, delivered, reported } = running();
  const waiting = [1, 200, 2, control, 3]
    .map((first) => ({ bytes: Uint8Array.of(first), from }));
  handlers().datagrams!(waiting);
  const numbers = (delivered() as { value: Value }[])
    .map(({ value }) => value.number);
  assert.deepEqual(numbers, [1, 2, 3]);
  assert.deepEqual(
    (reported() as { type: string }[]).map(({ type }) => type),
    ["traffic.noticed", "datagrams.refused", "control.received"],
  );
});

Deno.test("replies to a batch are sent in order", () => {
  const { handlers, sent, send } = running();
  const waiting = [echo, 1, echo]
    .map((first) => ({ bytes: Uint8Array.of(first), from }));
  handlers().datagrams!(waiting);
  assert.deepEqual(sent(), ["71 to 10.0.0.2:7", "71 to 10.0.0.2:7"]);
  send({ type: "datagram.send", value: valueOf(2), to: from });
  assert.deepEqual(sent(), ["2 to 10.0.0.2:7"], "at once again");
});

Deno.test("a port that stops during a batch sends the replies so far, and ignores the rest", () => {
  const { handlers, delivered, sent } = running();
  const waiting = [echo, farewell, 1]
    .map((first) => ({ bytes: Uint8Array.of(first), from }));
  handlers().datagrams!(waiting);
  assert.deepEqual(sent(), ["71 to 10.0.0.2:7", "close", "release"]);
  assert.equal(delivered().length, 2);
});

Deno.test("a reply that can't be encoded crashes the port, not the sender of the datagrams", () => {
  const { handlers, tree, sent } = running();
  const waiting = [unsealable].map((first) => ({
    bytes: Uint8Array.of(first),
    from,
  }));
  handlers().datagrams!(waiting);
  const crashed = tree.lifecycle.recent()
    .filter(({ type }) => type === "crashed").map(({ path }) => path);
  assert.deepEqual(crashed, ["owner/udp", "owner"]);
  assert.deepEqual(sent(), ["close", "release"]);
});

Deno.test("a refusal is reported with a code and the number of datagrams", () => {
  const { handlers, reported } = running();
  handlers().failed({ during: "bind", code: "address_in_use", message: "m" });
  handlers().failed({
    during: "send",
    code: "overloaded",
    message: "m",
    count: 9,
  });
  assert.deepEqual(reported(), [
    {
      type: "socket.refused",
      during: "bind",
      reason: "address_in_use",
      message: "m",
    },
    {
      type: "socket.refused",
      during: "send",
      reason: "overloaded",
      message: "m",
      count: 9,
    },
  ]);
});

Deno.test("a failed read crashes the port, with a message that isn't repeated", () => {
  const { handlers, tree, sent } = running();
  handlers().failed({ during: "receive", code: "unknown", message: "broken" });
  const crash = tree.lifecycle.recent().find(({ type }) => type === "crashed");
  assert.ok(crash?.type === "crashed" && crash.error instanceof Error);
  assert.equal(crash.path, "owner/udp");
  assert.equal(crash.error.message, "broken");
  assert.equal(crash.error.cause, undefined);
  assert.deepEqual(sent(), ["close", "release"]);
  tree.stop();
});

Deno.test("when the port stops, it closes the socket, releases the codec and clears its timers", () => {
  const { handlers, tree, sent, clock } = running();
  handlers().datagram(Uint8Array.of(200), from);
  tree.stop();
  assert.deepEqual(sent(), ["close", "release"]);
  assert.equal(clock.timersWaiting, 0);
});

/** The value is the first byte of a datagram. From 200 on, it is invalid. */
interface Value {
  readonly type: "number" | "control";
  readonly number: number;
}

/** The control value. */
const control = 100;

/** The value that crashes the listener. */
const poison = 66;

/** The value that the listener answers. */
const echo = 71;

/** The value that the listener answers with one that can't be encoded. */
const unsealable = 72;

/** The value for which the listener stops the port's machine. */
const farewell = 73;

function valueOf(number: number): Value {
  return { type: number === control ? "control" : "number", number };
}

/** A port whose machine and listener record their events, on a network that the test controls. */
function running({ listener }: { listener?: string | undefined } = {
  listener: "listener",
}) {
  const clock = new VirtualClock({ startMs: 0 });
  const done: string[] = [];
  const reported: unknown[] = [];
  const delivered: unknown[] = [];
  let handlers: UdpHandlers;
  const udp: UdpNetwork = {
    open(_options, given) {
      handlers = given;
      return {
        send: ([first], { address, port }) =>
          void done.push(`${first} to ${address}:${port}`),
        rejoin: () => void done.push("rejoin"),
        close: () => void done.push("close"),
      };
    },
  };
  const port = udpPort<Value, Value>({
    world: { udp, clock },
    options: () => options,
    codec: {
      open: ([first = 0]) =>
        first < 200
          ? { ok: true, value: valueOf(first) }
          : { ok: false, error: { code: `bad_${first}`, offset: 0 } },
      seal({ number }) {
        if (number === unsealable) throw new TypeError("no such value");
        return Uint8Array.of(number);
      },
    },
    listener,
    isControl: ({ type }) => type === "control",
    targets: (port) =>
      ["224.0.0.1", "224.0.0.2"]
        .map((address) => ({ address, port })),
    release: () => void done.push("release"),
  });
  // deno-lint-ignore no-explicit-any -- any event
  const write = { actions: ({ event }: any) => void reported.push(event) };
  const owner = createMachine({
    invoke: { src: port as AnyActorLogic, id: "udp" },
    on: {
      "number.received": write,
      "control.received": write,
      "traffic.noticed": write,
      "datagrams.refused": write,
      "socket.refused": write,
    },
  });
  // deno-lint-ignore no-explicit-any -- any event
  const listen = ({ event }: any) => {
    if (event.type === "boom" || event.value.number === poison) {
      throw new Error("the listener failed");
    }
    delivered.push(event);
    const { value, from: to } = event;
    if ([echo, unsealable].includes(value.number)) {
      send({ type: "datagram.send", value, to });
    }
    if (value.number === farewell) stopChild(tree.root, "owner");
  };
  const root = supervisor({
    id: "root",
    strategy: "one_for_one",
    children: [
      {
        id: "listener",
        logic: createMachine({ on: { "*": { actions: listen } } }),
      },
      { id: "owner", logic: owner, restart: "temporary" },
    ],
  });
  const tree = startTree(root, { clock });
  const send = (command: object) =>
    tree.root.system.get("owner")!.getSnapshot().children.udp.send(command);
  return {
    clock,
    tree,
    handlers: () => handlers,
    send,
    /** Events that the machine received since the last call. */
    reported: () => reported.splice(0),
    /** Events that the listener received since the last call. */
    delivered: () => delivered.splice(0),
    sent: () => done.splice(0),
  };
}
