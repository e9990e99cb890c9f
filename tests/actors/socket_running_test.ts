import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { probeMs, quietMs, socketMachine } from "../../actors/socket.ts";
import { type AnyRef, startTree, supervisor } from "../../src/otp/mod.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { pauses } from "./chart.ts";
import { FakeUdp } from "./fake_udp.ts";

const probe = { type: "probe", id: "ours" } as const;
const heartbeat = { type: "heartbeat", node: "b@10.0.0.2" };

Deno.test("socket: it notifies its followers when it opens and closes", () => {
  const { udp, noticeTypes, send } = running();
  assert.deepEqual(noticeTypes(), []);
  udp.grant();
  assert.deepEqual(noticeTypes(), ["socket.ready"]);
  send({ type: "socket.ask" });
  assert.deepEqual(
    noticeTypes(),
    ["socket.ready"],
    "a follower that requests it",
  );
  udp.refuse("join", "interface_gone");
  assert.deepEqual(noticeTypes(), ["socket.lost"]);
});

Deno.test("socket: if the address is in use, it opens a new socket after growing pauses of at most 30 s", () => {
  const { udp, clock, events } = running({ random: 0.999_999 });
  const waits: number[] = [];
  for (let attempt = 1; attempt <= 9; attempt++) {
    assert.equal(udp.opened, attempt);
    udp.refuse("bind", "address_in_use");
    const [refusal] = events();
    assert.equal(refusal.reason, "address_in_use");
    assert.equal(udp.disposed, attempt, "the refused one is closed");
    waits.push(refusal.retryInMs);
    clock.advance(refusal.retryInMs - 1);
    assert.equal(udp.opened, attempt, "not before the reported time");
    clock.advance(1);
  }
  assert.deepEqual(waits, pauses(9, 0.999_999));
});

Deno.test("socket: success resets the pauses", () => {
  const { udp, clock, events } = running({ random: 0.999_999 });
  for (let attempt = 0; attempt < 5; attempt++) {
    udp.refuse("bind", "address_in_use");
    clock.advance(30_000);
  }
  udp.grant();
  udp.deliver(probe);
  events();
  udp.refuse("join", "interface_gone");
  assert.ok(events()[0].retryInMs <= 500, "as after the first refusal");
});

Deno.test("socket: its followers receive a reference to the port", () => {
  const { udp, notices } = running();
  udp.grant();
  const [ready] = notices();
  const value = { type: "digest" };
  ready.udp.send({ type: "datagram.send", value });
  assert.equal(udp.take(), "probe digest");
  udp.refuse("join", "interface_gone");
  assert.deepEqual(notices(), [{ type: "socket.lost" }]);
  ready.udp.send({ type: "datagram.send", value });
  assert.equal(udp.take(), "", "the port is closed");
});

Deno.test("socket: after 10 s of silence it probes, and an answer keeps it live", () => {
  const { udp, clock, events, state } = liveSocket();
  clock.advance(quietMs - 1);
  assert.equal(udp.take(), "");
  clock.advance(1);
  assert.equal(udp.take(), "probe");
  udp.deliver(probe);
  clock.advance(probeMs);
  assert.equal(state(), "live");
  assert.deepEqual(events(), []);
});

Deno.test("socket: it doesn't probe while datagrams arrive", () => {
  const { udp, clock, state } = liveSocket();
  for (let i = 0; i < 20; i++) {
    udp.notice();
    clock.advance(quietMs / 2);
  }
  assert.equal(udp.take(), "");
  assert.equal(state(), "live");
});

Deno.test("socket: three lost probes make it isolated, and its own probe makes it live again", () => {
  const { udp, clock, events, state, noticeTypes } = liveSocket();
  clock.advance(quietMs + 3 * probeMs - 1);
  assert.equal(udp.take(), "probe probe probe");
  assert.equal(state(), "probing");
  clock.advance(1);
  assert.deepEqual(state(), { isolated: "waiting" });
  assert.equal(events()[0].reason, "probe_lost");

  udp.notice();
  assert.deepEqual(state(), { isolated: "waiting" });

  clock.advance(250);
  assert.equal(udp.take(), "socket.rejoin probe");
  udp.deliver(probe);
  assert.equal(state(), "live");
  assert.deepEqual(events().map(({ type }) => type), ["socket.bound"]);
  assert.deepEqual(noticeTypes(), [], "the socket stays open");
});

Deno.test("socket: an isolated socket rejoins its groups with growing pauses", () => {
  const { udp, clock, events } = liveSocket({ random: 0.999_999 });
  udp.refuse("send", "no_route");
  for (const waitMs of pauses(7, 0.999_999)) {
    assert.equal(events()[0].retryInMs, waitMs);
    udp.take();
    clock.advance(waitMs);
    assert.equal(udp.take(), "socket.rejoin probe");
    clock.advance(probeMs);
  }
  assert.equal(udp.opened, 1, "without a new socket");
});

Deno.test("socket: it reports the result of the latest probe", () => {
  const { udp, clock, events } = liveSocket({ random: 0 });
  const reasons: string[] = [];
  let pauseMs = 0;
  const note = () => {
    const [refusal] = events();
    reasons.push(refusal.reason);
    pauseMs = refusal.retryInMs;
  };
  const retry = (answer: () => void) => {
    clock.advance(pauseMs);
    answer();
    clock.advance(probeMs);
    note();
  };
  udp.refuse("send", "no_route");
  note();
  retry(() => udp.refuse("send", "no_route"));
  retry(() => {});
  retry(() => udp.refuse("send", "no_route"));
  assert.deepEqual(reasons, ["no_route", "no_route", "probe_lost", "no_route"]);
});

Deno.test("socket: its context has a refusal only while it is troubled", () => {
  const { udp, clock, socket } = liveSocket({ random: 0 });
  const reason = () => socket().getSnapshot().context.refusal?.reason;
  assert.equal(reason(), undefined);
  udp.refuse("send", "no_route");
  assert.equal(reason(), "no_route");
  udp.deliver(probe);
  assert.equal(reason(), undefined);
  udp.refuse("send", "no_route");
  udp.refuse("join", "interface_gone");
  assert.equal(reason(), "interface_gone");
  clock.advance(30_000);
  udp.grant();
  assert.equal(reason(), undefined);
});

Deno.test("socket: a new socket has three probes of its own", () => {
  const { udp, clock, state } = liveSocket({ random: 0 });
  clock.advance(quietMs + 3 * probeMs);
  assert.deepEqual(state(), { isolated: "waiting" });
  udp.notice();
  udp.refuse("join", "interface_gone");
  clock.advance(250);
  udp.take();
  udp.grant();
  clock.advance(3 * probeMs - 1);
  assert.equal(state(), "probing");
  assert.equal(udp.take(), "probe probe probe");
  clock.advance(1);
  assert.deepEqual(state(), { isolated: "waiting" });
});

Deno.test("socket: without a probe, it never probes", () => {
  const { udp, clock, state } = running({ probe: undefined });
  udp.grant();
  assert.equal(state(), "live");
  clock.advance(10 * quietMs);
  assert.equal(udp.take(), "");
  assert.equal(state(), "live");
});

Deno.test("socket: without a probe, a missing route reopens it", () => {
  const { udp, clock, events, noticeTypes } = running({ probe: undefined });
  udp.grant();
  events();
  noticeTypes();
  udp.refuse("send", "no_route");
  assert.equal(events()[0].reason, "no_route");
  assert.deepEqual(noticeTypes(), ["socket.lost"]);
  clock.advance(250);
  udp.grant();
  assert.equal(udp.take(), "");
  assert.deepEqual(noticeTypes(), ["socket.ready"]);
});

Deno.test("socket: it counts every dropped datagram", () => {
  const { udp, send, socket } = running();
  send({ type: "datagram.send", value: heartbeat });
  udp.grant();
  udp.refuse("send", "overloaded", 40);
  udp.refuse("send", "too_large");
  assert.equal(socket().getSnapshot().context.dropped, 42);
});

Deno.test("socket: it reports refused datagrams once, and works again a minute after the last", () => {
  const { udp, clock, events } = running({ probe: undefined });
  udp.grant();
  events();
  for (let n = 0; n < 3; n++) {
    udp.refuse("send", "too_large");
    clock.advance(50_000);
  }
  assert.deepEqual(events().map(({ reason }) => reason), ["too_large"]);
  clock.advance(200_000);
  assert.deepEqual(events().map(({ type }) => type), ["socket.bound"]);
});

Deno.test("socket: it crashes with its port", () => {
  const { udp, tree } = running();
  const crashed: string[] = [];
  tree.lifecycle.subscribe(({ type, path }) => {
    if (type === "crashed") crashed.push(path);
  });
  udp.grant();
  udp.crash(new Error("the read loop broke"));
  assert.deepEqual(crashed, ["socket/udp", "socket"]);
  assert.equal(udp.opened, 2, "the supervisor restarts it");
  assert.equal(udp.disposed, 1);
});

Deno.test("socket: stopping closes it once", () => {
  const { udp, tree, clock } = liveSocket();
  tree.stop();
  assert.equal(udp.disposed, 1);
  assert.equal(clock.timersWaiting, 0);
});

interface Options {
  readonly random?: number;
  readonly probe?: typeof probe | undefined;
}

/** A socket that has received its own probe. */
function liveSocket(options: Options = {}) {
  const harness = running(options);
  harness.udp.grant();
  harness.udp.deliver(probe);
  harness.clock.advance(probeMs);
  assert.equal(harness.state(), "live");
  harness.noticeTypes();
  harness.events();
  harness.udp.take();
  return harness;
}

/** A socket and a follower. */
function running(options: Options = {}) {
  const { random = 0.1 } = options;
  const clock = new VirtualClock({ startMs: 0 });
  const udp = new FakeUdp();
  const received: Notice[] = [];
  const input = {
    followers: ["follower", "nobody"],
    ...("probe" in options ? {} : { probe }),
    ambient: { nowMs: () => clock.nowMs(), random: () => random },
  };
  const children = [
    { id: "follower", logic: recorder(received) },
    {
      id: "socket",
      logic: socketMachine.provide({ actors: { udp: udp.logic } }),
      input,
    },
  ];
  // deno-lint-ignore no-explicit-any -- any emitted event
  const emitted: any[] = [];
  const tree = startTree(supervisor({ id: "root", strategy: "one_for_one" }), {
    clock,
  });
  tree.lifecycle.subscribe(({ type, path }, ref) => {
    if (type !== "started" || path !== "socket") return;
    ref.on("*", (event) => emitted.push(event));
  });
  for (const spec of children) tree.root.send({ type: "child.start", spec });
  const socket = () => tree.root.system.get("socket") as AnyRef;
  return {
    clock,
    udp,
    tree,
    socket,
    send: (event: unknown) => socket().send(event),
    /** Events emitted since the last call. */
    events: () => emitted.splice(0),
    /** Notices to the follower since the last call. */
    notices: () => received.splice(0),
    /** Types of the notices since the last call. */
    noticeTypes: () => received.splice(0).map(({ type }) => type),
    /** The state within `open.bound`. */
    state: () => socket().getSnapshot().value.open?.bound,
  };
}

/** Records the events it receives. */
function recorder(received: Notice[]) {
  return createMachine({
    on: {
      "*": { actions: ({ event }) => void received.push(event as Notice) },
    },
  });
}

// deno-lint-ignore no-explicit-any -- any notice
type Notice = any;
