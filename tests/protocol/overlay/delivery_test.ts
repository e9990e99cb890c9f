import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Answers } from "../../../src/protocol/overlay/answers.ts";
import { OverlayState } from "../../../src/protocol/overlay/state.ts";
import { Reactions } from "../../../src/protocol/overlay/reactions.ts";
import { resolveOverlaySettings } from "../../../src/protocol/overlay/settings.ts";
import { multicast } from "../../actors/overlay/overlay_actor.ts";
import { Redelivery } from "../../../src/protocol/overlay/redelivery.ts";
import { Seen, seenHeldMs } from "../../../src/protocol/overlay/seen.ts";

const bytes = new Uint8Array(100);

function pending(id: string, payloadType = "t") {
  return { id, payloadType, bytes };
}

Deno.test("a copy renews the memory of its envelope", () => {
  const it = new Seen(4);
  assert.equal(it.note("a", 0), "new");
  assert.equal(it.note("b", 1), "new");
  assert.equal(it.note("a", seenHeldMs), "seen");
  assert.equal(it.note("c", seenHeldMs), "refused");
  assert.equal(it.note("c", seenHeldMs + 1), "new");
  assert.equal(it.note("a", seenHeldMs + 2), "seen");
  assert.equal(it.size, 2);
});

Deno.test("a sender that fills the memory leaves room for others", () => {
  const it = new Seen(1_000);
  let accepted = 0;
  while (it.note(`busy ${accepted}`, 0, "busy") === "new") accepted++;
  assert.equal(accepted, 500);
  for (const sender of ["b", "c", "d"]) {
    assert.equal(it.note(`of ${sender}`, 1, sender), "new");
  }
  assert.equal(it.note("busy again", 1, "busy"), "refused");
});

Deno.test("an envelope is never new twice while copies of it arrive", async () => {
  const copies = fc.array(fc.tuple(fc.nat(30), fc.nat(5_000)), {
    maxLength: 300,
  });
  await fc.assert(fc.property(copies, (steps) => {
    const it = new Seen(8);
    const isNew = new Map<number, number>();
    let nowMs = 0;
    for (const [id, waitMs] of steps) {
      nowMs += waitMs;
      const lastMs = isNew.get(id) ?? -Infinity;
      const sighting = it.note(String(id), nowMs);
      if (nowMs - lastMs < seenHeldMs) assert.equal(sighting, "seen");
      if (sighting !== "refused") isNew.set(id, nowMs);
      assert(it.size <= 8);
    }
  }));
});

Deno.test("an envelope is resent until it is acknowledged", () => {
  const it = new Redelivery({ everyMs: 5_000, attemptsMax: 0, ageMsMax: 0 });
  it.await(pending("e"), ["a", "b"], 0);
  assert.deepEqual(it.due(4_999, 10), []);
  assert.deepEqual(it.due(5_000, 10)[0]?.members, ["a", "b"]);
  assert.deepEqual(it.due(5_001, 10), []);
  assert.equal(it.settle("e", "a"), true);
  assert.equal(it.settle("e", "a"), false);
  assert.equal(it.settle("other", "a"), false);
  assert.deepEqual(it.due(10_000, 10)[0]?.members, ["b"]);
  it.settle("e", "b");
  assert.equal(it.size, 0);
  assert.deepEqual(it.takeDropped(), []);
});

Deno.test("a dropped envelope is reported with the reason", () => {
  const it = new Redelivery({ everyMs: 5, attemptsMax: 3, ageMsMax: 100 });
  it.await(pending("e1", "t1"), ["a", "b"], 0);
  it.await(pending("e2", "t2"), ["b"], 0);
  it.endOfSubscription("t1", "b");
  it.settle("e1", "a");
  for (let nowMs = 5; nowMs <= 15; nowMs += 5) {
    assert.deepEqual(it.due(nowMs, 10).map(({ id }) => id), ["e2"]);
  }
  assert.deepEqual(it.due(20, 10), []);
  it.await(pending("e3"), ["a", "b"], 1_000);
  assert.deepEqual(it.due(1_100, 10), []);
  it.await(pending("e4"), ["a"], 2_000);
  it.end();
  assert.deepEqual(
    it.takeDropped().map(({ id, members, reason }) => [id, ...members, reason]),
    [
      ["e1", "b", "unsubscribed"],
      ["e2", "b", "too_many_attempts"],
      ["e3", "a", "b", "expired"],
      ["e4", "a", "stopped"],
    ],
  );
  assert.deepEqual(it.takeDropped(), []);
  assert.equal(it.size, 0);
});

Deno.test("an envelope waits for an unreachable member", () => {
  let isReachable = false;
  const it = new Redelivery({
    ...{ everyMs: 5, attemptsMax: 3, ageMsMax: 1_000 },
    isReachable: () => isReachable,
  });
  it.await(pending("e"), ["a"], 0);
  for (let nowMs = 5; nowMs < 900; nowMs += 5) {
    assert.deepEqual(it.due(nowMs, 10), []);
  }
  isReachable = true;
  assert.deepEqual(it.due(900, 10).map(({ id }) => id), ["e"]);
});

Deno.test("a sender whose envelopes nobody acknowledges is refused, then loses the oldest; others have room", () => {
  const it = new Redelivery({ everyMs: 5, attemptsMax: 0, ageMsMax: 0 });
  const send = (id: string, nowMs: number, sender: string) =>
    it.await(pending(id), ["a"], nowMs, sender);
  let accepted = 0;
  while (send(`busy ${accepted}`, 0, "busy")) accepted++;
  assert(accepted > 8_192 && accepted < 16_384, `${accepted}`);
  assert(send("other", 0, "other"));
  assert.deepEqual(it.takeDropped(), []);
  assert(send("late", 5_000, "busy"));
  const [dropped, ...more] = it.takeDropped();
  assert.deepEqual([dropped?.id, dropped?.reason], ["busy 0", "queue_full"]);
  assert(more.length <= 1);
  const [first, second] = it.due(5_000, 2);
  assert.deepEqual([first?.id.split(" ")[0], second?.id], ["busy", "other"]);
});

Deno.test("one more sender always has room, however many are busy", () => {
  const it = new Redelivery({ everyMs: 5, attemptsMax: 0, ageMsMax: 0 });
  for (let sender = 0; sender < 30; sender++) {
    let id = 0;
    const send = () =>
      it.await(pending(`${sender} ${id++}`), ["a"], sender, `busy ${sender}`);
    while (send());
  }
  assert.equal(it.await(pending("first"), ["a"], 10_000, "calm"), true);
  const dropped = it.takeDropped().map(({ id }) => id);
  assert.deepEqual(
    new Set(dropped.map((id) => id.split(" ")[0])),
    new Set("0"),
  );
});

Deno.test("a busy client doesn't delay the event of another", () => {
  const settings = { ...multicast, member_name: "us" };
  const state = new OverlayState(
    resolveOverlaySettings("office", settings, "uuid"),
    { nowMs: () => 0, wallMs: () => 0, random: () => 0, uuid: () => "uuid" },
  );
  const reactions = new Reactions(state, new Answers(state, Number));
  state.subscriptions.subscribe("chat", "us", 0);
  const isDelivered = (id: string, port: number, nowMs: number) => {
    const digest = {
      type: "own",
      id,
      payloadType: "chat",
      payload: bytes,
      bytes,
    };
    const incoming = { id, digest, rowsRefused: 0, type: "own" } as never;
    const from = { address: "127.0.0.1", port };
    const { delivery } = reactions.to(incoming, "bridge", from, nowMs);
    return delivery !== undefined;
  };
  let accepted = 0;
  while (isDelivered(`busy ${accepted}`, 1, accepted / 10)) accepted++;
  assert(accepted > 70_000, `${accepted}`);
  assert(isDelivered("calm", 2, accepted / 10));
});
