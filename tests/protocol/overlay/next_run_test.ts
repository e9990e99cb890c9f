/** What a publisher sends to the next run of a subscriber. */
import assert from "node:assert/strict";
import type { MemberRecord } from "../../../src/protocol/overlay/member.ts";
import { subscriptionOf } from "../../../src/protocol/overlay/patterns.ts";
import type { ResolvedOverlay } from "../../../src/protocol/overlay/settings.ts";
import { entriesMax } from "../../../src/protocol/overlay/streams/departures.ts";
import { Directory } from "../../../src/protocol/overlay/streams/directory.ts";
import { Link } from "../../../src/protocol/overlay/streams/link.ts";
import { Output } from "../../../src/protocol/overlay/streams/output.ts";
import { OwnPages } from "../../../src/protocol/overlay/streams/pages.ts";
import { Receiver } from "../../../src/protocol/overlay/streams/receiver.ts";
import { Sender } from "../../../src/protocol/overlay/streams/sender.ts";
import type { DataFrame } from "../../../src/wire/gossiperl/frames.ts";

const graceMs = 20_000;
const settings = {
  name: "bus",
  members_max: 100,
  subscriptions_max: 100,
  drop_stale_subscriptions_after: graceMs / 1_000,
} as ResolvedOverlay;
const trailerOf = (session: number) => ({
  session,
  clientPort: 1,
  revision: 0,
  wantsLists: false,
  frames: [],
});

function publisher(name = "alarm") {
  let nowMs = 0, serial = 1;
  const frames: DataFrame[] = [];
  const output = new Output(() => trailerOf(1));
  const sender = new Sender({
    session: () => 1,
    isMulticast: () => true,
    frameBytesMax: () => 1_000,
    send: (frame) => void frames.push(frame),
    dropped() {},
  });
  const directory = new Directory({
    sender,
    output,
    pages: new OwnPages(),
    settings: () => settings,
    nowMs: () => nowMs,
    refuse: assert.fail,
  });

  function publish(...types: string[]) {
    for (const payloadType of types) {
      const streams = [...directory.subscribersOf(payloadType)]
        .filter((each) => !directory.isTakenOver(each, payloadType))
        .map(({ stream }) => stream);
      const payload = new Uint8Array(1);
      sender.add({ id: `${++serial}`, payloadType, payload }, streams, nowMs);
      directory.count(payloadType);
    }
  }

  /** A run of the other node. The one before counts as killed unless it has stopped. */
  function start(...types: string[]) {
    const endpoint = { address: "10.0.0.2", port: 1 };
    const member = { name, kind: "remote", endpoint } as MemberRecord;
    const link = new Link(member, trailerOf(++serial), nowMs);
    const pages = new OwnPages();
    directory.add(link, nowMs);
    return {
      ...subscriber(link, pages, "").on(...types),
      client: (...types: string[]) =>
        subscriber(link, pages, "panel").on(...types),
      stop: () => directory.leave(link, nowMs),
    };
  }

  function subscriber(link: Link, pages: OwnPages, client: string) {
    const session = client ? ++serial : link.session, got: string[] = [];
    const receiver = new Receiver({
      session: () => session,
      send: (ack) =>
        sender.acknowledge(directory.subscriber(session)!.stream, ack, nowMs),
      arrived: ({ payloadType }) => got.push(payloadType),
      missed: () => got.push("gap"),
      inherited: () => got.push("inherited"),
    });
    function change(method: "add" | "remove", types: string[]) {
      const { revision } = pages;
      for (const type of types) {
        pages[method](subscriptionOf(type), session, client);
      }
      for (const page of pages.since(revision)) directory.store(link, page);
      directory.update(link, nowMs);
    }
    const run = {
      on(...types: string[]) {
        change("add", types);
        return run;
      },
      off: (...types: string[]) => change("remove", types),
      /** Receives and acknowledges what waits. */
      read() {
        sender.run(nowMs);
        for (const frame of frames.splice(0)) {
          const own = frame.recipients.find(({ to }) => to === session);
          if (own) receiver.receive(frame, own, nowMs);
        }
        receiver.acknowledgeAll();
        return got.splice(0).join(" ");
      },
    };
    return run;
  }

  const dropped = () => output.takeDropped().map((each) => each.payloadType);
  return { publish, start, dropped, wait: (ms: number) => nowMs += ms };
}

Deno.test("after a stop, only a subscription that has missed an event gets a gap, and only one", () => {
  for (const wanted of ["a.x", "a.*", "*"]) {
    const { start, publish } = publisher();
    publish("b.x");
    const first = start(wanted, "b.x");
    assert.equal(first.read(), "");
    first.stop();
    publish("a.x", "c");
    const next = start("b.x", "b.*");
    assert.equal(next.read(), "inherited");
    next.on(wanted);
    publish("a.x");
    assert.equal(next.read(), "gap a.x");
    assert.equal(next.on("c").read(), "");
  }
});

Deno.test("a member with a default name gets no gap", () => {
  const { start, publish } = publisher(`host:1@${crypto.randomUUID()}`);
  start("a").stop();
  publish("a");
  assert.equal(start("a").read(), "");
});

Deno.test("the gap of a stop is for the first seconds of the next run, however late that is", () => {
  for (const [ms, expected] of [[graceMs - 1, "gap"], [graceMs, ""]] as const) {
    const { start, publish, wait } = publisher();
    start("a").stop();
    publish("a");
    wait(100 * graceMs);
    const next = start("b");
    assert.equal(next.read(), "inherited");
    wait(ms);
    assert.equal(next.on("a").read(), expected);
  }
});

Deno.test("subscribing a second time brings no gap", () => {
  const { start, publish } = publisher();
  start("a").stop();
  const next = start("a");
  publish("a");
  assert.equal(next.read(), "inherited a");
  next.off("a");
  assert.equal(next.on("a").read(), "");
});

Deno.test("events between the end of a listener and the goodbye count, unless it ended long before", () => {
  for (
    const [ms, expected] of [
      [graceMs - 1, "gap"],
      [graceMs, "inherited"],
    ] as const
  ) {
    const { start, publish, wait } = publisher();
    const first = start("a");
    first.off("a");
    publish("a");
    wait(ms);
    first.stop();
    assert.equal(start("a").read(), expected);
  }
});

Deno.test("events that still waited at the goodbye count for their own types", () => {
  const { start, publish } = publisher();
  const first = start("a", "b");
  publish("b");
  first.read();
  publish("a");
  first.stop();
  const next = start("b");
  assert.deepEqual([next.read(), next.on("a.*").read()], ["inherited", "gap"]);
});

Deno.test("a run that stops before a listener has started passes its gap on", () => {
  for (const [types, wanted] of [[[], "*"], [["b"], "a"]] as const) {
    const { start, publish, wait } = publisher();
    start("a", "b").stop();
    publish("a");
    wait(2 * graceMs);
    start(...types).stop();
    assert.equal(start(wanted).read(), "gap");
  }
});

Deno.test("a run that is killed before a listener has started passes that listener's gap on", () => {
  const { start, publish, wait } = publisher();
  start("a", "b").stop();
  publish("a", "b", "c");
  assert.equal(start("a").read(), "gap");
  wait(2 * graceMs);
  const next = start("a", "c");
  assert.match(next.read(), /^(inherited ?)+$/);
  assert.equal(next.on("b").read(), "gap");
});

Deno.test("with too many types, all count as published", () => {
  const { start, publish } = publisher();
  start("a").stop();
  for (let n = 0; n <= entriesMax; n++) publish(`other${n}`);
  assert.equal(start("a").read(), "gap");
});

Deno.test("the client of another node gets a gap only in a new session", () => {
  const { start, publish } = publisher();
  const node = start(), first = node.client("a");
  first.off("a");
  publish("a");
  assert.equal(first.on("a").read(), "");
  first.off("a");
  publish("a");
  assert.equal(node.client("a").read(), "gap");
});

Deno.test("a killed client of another node leaves its events, and no gap", () => {
  const { start, publish } = publisher();
  const node = start(), killed = node.client("a");
  publish("a");
  const next = node.client("a");
  killed.off("a");
  publish("b");
  assert.equal(next.on("b").read(), "inherited a");
});

Deno.test("a client that was killed several times leaves its events to its latest run", () => {
  for (const [earlier, between] of [["*", "b"], ["b", "a"]] as const) {
    const { start, publish } = publisher();
    const node = start();
    node.client(earlier);
    const killed = node.client("a");
    publish("a");
    node.client(between);
    const latest = node.client("a");
    killed.off("a");
    assert.equal(latest.read(), "inherited a");
  }
});

Deno.test("after a kill, a wildcard inherits the types that it matches", () => {
  const { start, publish } = publisher();
  start("a.x", "a.y", "b");
  publish("a.x", "b", "a.y");
  const next = start("c");
  assert.equal(next.read(), "");
  assert.equal(next.on("a.*").read(), "inherited a.x a.y");
  assert.equal(next.on("b").read(), "inherited b");
});

Deno.test("a killed run's wildcard keeps only what the next run doesn't get", () => {
  const { start, publish } = publisher();
  start("a.*");
  publish("a.x", "a.y");
  const next = start("a.x");
  publish("a.x", "a.z");
  assert.equal(next.read(), "inherited a.x a.x");
  assert.equal(next.on("a.*").read(), "inherited a.y a.z");
});

Deno.test("ending a wildcard drops only the events that no other subscription wants", () => {
  const { start, publish, dropped } = publisher();
  const run = start("*", "a.*");
  publish("a.x", "b");
  run.off("*");
  assert.deepEqual([run.read(), dropped()], ["a.x", ["b"]]);
});
