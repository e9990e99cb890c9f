import assert from "node:assert/strict";
import { socketMachine } from "../../actors/socket.ts";
import { after, fixedAmbient, pauses, timerFired } from "./chart.ts";

const probe = { type: "probe", id: "ours" } as const;
const heartbeat = { type: "heartbeat", node: "b@10.0.0.2" };

const bound = { type: "socket.bound", address: "0.0.0.0", port: 45_892 };
const refused = (during: string, reason = "no_route") => ({
  type: "socket.refused",
  during,
  reason,
  message: "m",
});
const received = (value: object) => ({
  type: "probe.received",
  value,
  from: { address: "10.0.0.2", port: 1 },
  atMs: 0,
});
const traffic = { type: "traffic.noticed" };
const send = { type: "datagram.send", value: heartbeat };
const ask = { type: "socket.ask" };
const inBound = "socket.open.bound";
const probeTimer = timerFired("probeReturn", `${inBound}.probing`);
const quietTimer = timerFired("quiet", `${inBound}.live`);
const retryTimer = timerFired("retry", `${inBound}.isolated.waiting`);
const joinTimer = timerFired("probeReturn", `${inBound}.isolated.joining`);
const backoffTimer = timerFired("retry", "socket.backoff");

const isolated = [bound, probeTimer, probeTimer, probeTimer];
const live = [...isolated, received(probe)];
const sendsProbe = ["sends datagram.send to udp", "waits 1000"];
const isRefused = ["emits socket.refused", "waits 250"];
// A pause from the second random number.
const isRefusedLater = ["emits socket.refused", "waits 368"];
const goesLive = ["emits socket.bound", "waits 10000"];

interface Row {
  readonly when: object[];
  readonly state: string;
  readonly does: string[];
  readonly remembers?: Readonly<Record<string, unknown>>;
}

const table: Record<string, Row> = {
  "it opens a socket first": {
    when: [],
    state: "open.binding",
    does: ["starts udp"],
  },
  "datagrams sent before it is bound are dropped": {
    when: [send],
    state: "open.binding",
    does: [],
    remembers: { dropped: 1 },
  },
  "a follower's request before it is bound gets no answer": {
    when: [ask],
    state: "open.binding",
    does: [],
  },
  "once bound, it reports that and probes": {
    when: [bound],
    state: "open.bound.probing",
    does: ["emits socket.bound", "notifyReady", ...sendsProbe],
  },
  "a refused bind closes it, and it waits": {
    when: [refused("bind", "address_in_use")],
    state: "backoff",
    does: ["stops a child", ...isRefused],
  },
  "a refused join closes it, and it waits": {
    when: [refused("join", "interface_gone")],
    state: "backoff",
    does: ["stops a child", ...isRefused],
  },
  "datagrams sent while it is closed are dropped": {
    when: [refused("bind"), send],
    state: "backoff",
    does: [],
    remembers: { dropped: 1 },
  },
  "after the pause, it opens a socket again": {
    when: [refused("bind"), backoffTimer],
    state: "open.binding",
    does: ["starts udp"],
  },
  "it sends datagrams while it probes": {
    when: [bound, send],
    state: "open.bound.probing",
    does: ["sends datagram.send to udp"],
  },
  "a probe of another node counts as traffic": {
    when: [bound, received({ type: "probe", id: "theirs" })],
    state: "open.bound.probing",
    does: [],
    remembers: { hasReceived: true },
  },
  "it reports refused datagrams": {
    when: [bound, { type: "datagrams.refused", reason: "bad_term", count: 2 }],
    state: "open.bound.probing",
    does: ["emits datagrams.refused"],
  },
  "a second probe follows a lost one": {
    when: [bound, probeTimer],
    state: "open.bound.probing",
    does: sendsProbe,
  },
  "any traffic ends the probing": {
    when: [bound, traffic, probeTimer],
    state: "open.bound.live",
    does: ["waits 10000"],
  },
  "it is isolated after three lost probes": {
    when: isolated,
    state: "open.bound.isolated.waiting",
    does: isRefused,
  },
  "a missing route makes it isolated at once": {
    when: [bound, refused("send")],
    state: "open.bound.isolated.waiting",
    does: isRefused,
  },
  "a datagram that is too large is reported, and doesn't affect the socket": {
    when: [bound, refused("send", "too_large")],
    state: "open.bound.probing",
    does: ["emits socket.refused"],
    remembers: { dropped: 1 },
  },
  "sending too fast doesn't affect the socket": {
    when: [...isolated, refused("send", "overloaded")],
    state: "open.bound.isolated.waiting",
    does: [],
    remembers: { dropped: 1 },
  },
  "an isolated socket still sends": {
    when: [...isolated, send],
    state: "open.bound.isolated.waiting",
    does: ["sends datagram.send to udp"],
  },
  "an isolated socket rejoins and probes after the pause": {
    when: [...isolated, retryTimer],
    state: "open.bound.isolated.joining",
    does: ["sends socket.rejoin to udp", ...sendsProbe],
  },
  "an isolated socket waits longer after another lost probe": {
    when: [...isolated, retryTimer, joinTimer],
    state: "open.bound.isolated.waiting",
    does: ["emits socket.refused", `waits ${pauses(2)[1]}`],
  },
  "an isolated socket remembers another refused send": {
    when: [...isolated, refused("send")],
    state: "open.bound.isolated.waiting",
    does: [],
  },
  "a refused join closes an isolated socket": {
    when: [...isolated, retryTimer, refused("join", "interface_gone")],
    state: "backoff",
    does: [
      "notifyLost",
      "stops a child",
      "emits socket.refused",
      `waits ${pauses(2)[1]}`,
    ],
  },
  "a probe of another node doesn't make an isolated socket live": {
    when: [...isolated, received({ type: "probe", id: "theirs" })],
    state: "open.bound.isolated.waiting",
    does: [],
    remembers: { hasReceived: true },
  },
  "other traffic doesn't make an isolated socket live": {
    when: [...isolated, traffic],
    state: "open.bound.isolated.waiting",
    does: [],
    remembers: { hasReceived: true },
  },
  "its own probe makes it live, and it reports that it is bound": {
    when: live,
    state: "open.bound.live",
    does: goesLive,
  },
  "its own probe makes it live while it rejoins": {
    when: [...isolated, retryTimer, received(probe)],
    state: "open.bound.live",
    does: goesLive,
  },
  "a missing route makes a live socket isolated": {
    when: [...live, refused("send")],
    state: "open.bound.isolated.waiting",
    does: isRefusedLater,
  },
  "a refused join closes a live socket": {
    when: [...live, refused("join", "interface_gone")],
    state: "backoff",
    does: ["notifyLost", "stops a child", ...isRefusedLater],
  },
  "a live socket probes after 10 s of silence": {
    when: [...live, quietTimer],
    state: "open.bound.probing",
    does: sendsProbe,
  },
  "traffic keeps a live socket live": {
    when: [...live, traffic, quietTimer],
    state: "open.bound.live",
    does: ["waits 10000"],
  },
};

for (
  const [name, { when, state, does, remembers = {} }] of Object.entries(table)
) {
  Deno.test(`socket: ${name}`, () => {
    const input = { followers: [], probe, ambient: fixedAmbient(0.5) };
    const step = after(socketMachine, input, when);
    assert.equal(step.state, state);
    // socket_running_test.ts covers followers.
    assert.deepEqual(step.effects, does);
    for (const [key, value] of Object.entries(remembers)) {
      assert.equal(step.context[key], value, key);
    }
  });
}

const toEach = { followers: [], isToEach: true, ambient: fixedAmbient(0.5) };

Deno.test("socket: it reports a missing route to one of many destinations once, and stays live", () => {
  const first = [bound, refused("send")];
  const step = after(socketMachine, toEach, first);
  assert.equal(step.state, "open.bound.live");
  assert.deepEqual(step.effects, ["emits socket.refused"]);
  const again = after(socketMachine, toEach, [...first, refused("send")]);
  assert.equal(again.state, "open.bound.live");
  assert.deepEqual(again.effects, []);
  assert.equal(again.context.dropped, 2);
});

Deno.test("socket: with many destinations, a failure to receive is still a refusal", () => {
  const step = after(socketMachine, toEach, [bound, refused("receive")]);
  assert.equal(step.state, "backoff");
});
