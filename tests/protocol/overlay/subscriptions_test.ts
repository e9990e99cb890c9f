import assert from "node:assert/strict";
import { GroupSubscriptions } from "../../../src/protocol/overlay/group_subscriptions.ts";
import { Subscriptions } from "../../../src/protocol/overlay/subscriptions.ts";
import type { DigestSubscription } from "../../../src/wire/gossiperl/digests.ts";

const settings = {
  memberName: "us",
  staleMs: 20_000,
  keptMs: 180_000,
  subscriptionsMax: 100,
};
const everybody = () => true;
const t0 = 1_000_000_000;

function row(
  eventType: string,
  origin: string,
  heartbeat: number,
): DigestSubscription {
  return { eventType, memberName: origin, origin, heartbeat };
}

Deno.test("clients' subscriptions are shared under our own name", () => {
  const it = new Subscriptions(settings);
  it.subscribe("news", "client-1", t0);
  it.subscribe("news", "client-2", t0);
  it.subscribe("member_in", "client-1", t0);
  it.merge("x", [row("news", "x", 5), row("other", "y", 6)], everybody, t0);
  assert.deepEqual(it.shareable("x"), [
    row("news", "us", 1_000_000),
    row("other", "y", 6),
  ]);
  it.confirm(t0 + 2_000);
  assert.equal(it.shareable()[0]?.heartbeat, 1_000_002);
  assert.equal(it.all().length, 5);
  assert.deepEqual(it.subscribersOf("news"), {
    local: ["client-1", "client-2"],
    isHere: false,
    remote: ["x"],
  });
  assert.deepEqual(it.subscribersOf("member_in").local, ["client-1"]);
});

Deno.test("this process can subscribe to a type several times", () => {
  const it = new Subscriptions(settings);
  it.subscribe("news", "us", t0);
  it.subscribe("news", "us", t0);
  assert.deepEqual(it.subscribersOf("news"), {
    local: [],
    isHere: true,
    remote: [],
  });
  assert.equal(it.unsubscribe("news", "us"), false);
  assert(it.isSubscribed("news", "us"));
  assert.equal(it.unsubscribe("news", "us"), true);
  assert.equal(it.subscribersOf("news").isHere, false);
  assert.equal(it.size, 0);
  assert.deepEqual(it.shareable(), []);
});

Deno.test("rows about ourselves or unknown members, and invalid rows, are refused", () => {
  const it = new Subscriptions(settings);
  const rows = [
    row("news", "us", 9),
    { ...row("news", "x", 9), memberName: "us" },
    row("member_in", "x", 9),
    row("", "x", 9),
    row("news", "x", NaN),
    row("news", "stranger", 9),
  ];
  const names = (name: string) => name === "x";
  const refused = it.merge("x", rows, names, t0);
  assert.deepEqual(Object.fromEntries(refused), {
    built_in: 1,
    bad_row: 2,
    unknown_member: 1,
  });
  assert.equal(it.size, 0);
});

Deno.test("newer heartbeats keep a subscription alive, on any clock", () => {
  for (const clock of [0, 1_000_000, 9_000_000_000]) {
    const it = new Subscriptions(settings);
    for (let second = 0; second < 60; second += 2) {
      it.merge(
        "x",
        [row("a", "x", clock + second)],
        everybody,
        t0 + second * 1_000,
      );
      it.merge("y", [row("b", "x", clock)], everybody, t0 + second * 1_000);
      it.sweep(t0 + second * 1_000);
    }
    assert.deepEqual(it.subscribersOf("a").remote, ["x"]);
    assert.deepEqual(it.subscribersOf("b").remote, []);
  }
});

Deno.test("nodes that repeat each other's rows don't keep a subscription alive", () => {
  const nodes = [0, 1, 2].map((i) =>
    new Subscriptions({ ...settings, memberName: `n${i}` })
  );
  for (const it of nodes) it.merge("x", [row("a", "x", 5)], everybody, t0);
  for (let second = 0; second < 120; second++) {
    const nowMs = t0 + second * 1_000;
    for (const [i, it] of nodes.entries()) {
      it.sweep(nowMs + 300 * i);
      for (const other of nodes) {
        other.merge(`n${i}`, it.shareable(), everybody, nowMs + 300 * i);
      }
    }
  }
  assert.deepEqual(nodes.map(({ size }) => size), [0, 0, 0]);
});

Deno.test("an origin whose clock was set back can still confirm", () => {
  const it = new Subscriptions(settings);
  it.merge("x", [row("a", "x", 9_000)], everybody, t0);
  for (let second = 0; second < 60; second += 2) {
    it.merge(
      "x",
      [row("a", "x", 100 + second)],
      everybody,
      t0 + second * 1_000,
    );
    it.sweep(t0 + second * 1_000);
  }
  assert.equal(it.size, 1);
});

Deno.test("a subscription survives its member's silence, and ends if the member doesn't confirm it afterwards", () => {
  const it = new Subscriptions(settings);
  it.merge("x", [row("a", "x", 5)], everybody, t0);
  const sweep = (fromS: number, toS: number, isSilent: boolean) => {
    for (let second = fromS; second < toS; second++) {
      it.sweep(t0 + second * 1_000, () => isSilent);
    }
    return it.size;
  };
  assert.equal(sweep(0, 6, false), 1);
  assert.equal(sweep(6, 100, true), 1);
  assert.equal(sweep(100, 119, false), 1);
  assert.equal(sweep(119, 120, false), 0);
  it.merge("x", [row("a", "x", 6)], everybody, t0 + 200_000);
  assert.equal(sweep(200, 380, true), 1);
  assert.equal(sweep(380, 381, true), 0);
});

Deno.test("a member's subscriptions end when it leaves", () => {
  const it = new Subscriptions(settings);
  it.subscribe("news", "client", t0);
  it.merge("x", [row("news", "x", 5), row("more", "x", 5)], everybody, t0);
  it.endOf("client", t0);
  assert.equal(it.size, 2);
  it.endOf("x", t0);
  assert.equal(it.size, 0);
  // Other nodes may not know yet, but a row from the member itself counts.
  it.merge("y", [row("news", "x", 5)], everybody, t0 + 1);
  assert.equal(it.size, 0);
  it.merge("x", [row("news", "x", 6)], everybody, t0 + 2);
  assert.equal(it.size, 1);
});

Deno.test("the number of subscriptions is limited", () => {
  const it = new Subscriptions(settings);
  for (let i = 0; i < 1_000; i++) {
    it.merge("x", [row(`t${i}`, "x", 5)], everybody, t0);
    it.subscribe(`t${i}`, "client", t0);
  }
  assert.equal(it.size, 200);
});

Deno.test("the group receives our rows every round, and others' rows that nobody sent", () => {
  const it = new GroupSubscriptions(() => ({
    memberName: "us",
    roundMs: 2_000,
    staleMs: 20_000,
  }));
  const rows = [row("a", "us", 10), row("b", "x", 5), row("c", "y", 5)];
  it.noteSent([row("b", "x", 5)], t0);
  assert.deepEqual(it.take(rows, t0), [rows[0], rows[2]]);
  it.noteSent([row("c", "y", 5)], t0 + 1_000);
  it.noteSent([row("b", "x", 5)], t0 + 1_000);
  assert.deepEqual(it.take(rows, t0 + 2_000), [rows[0]]);
});

Deno.test("many subscriptions of ours are each sent in time", () => {
  const it = new GroupSubscriptions(() => ({
    memberName: "us",
    roundMs: 2_000,
    staleMs: 20_000,
  }));
  const rows = Array.from({ length: 1_000 }, (_, i) => row(`t${i}`, "us", 1));
  const sent = new Map<string, number>();
  for (let round = 0; round < 10; round++) {
    for (const { eventType } of it.take(rows, t0 + round * 2_000)) {
      sent.set(eventType, (sent.get(eventType) ?? 0) + 1);
    }
  }
  assert.equal(sent.size, 1_000);
  assert(Math.min(...sent.values()) >= 3);
});
