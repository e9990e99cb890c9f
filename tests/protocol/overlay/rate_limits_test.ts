import assert from "node:assert/strict";
import { newMember } from "../../../src/protocol/overlay/member.ts";
import { gossipTargets } from "../../../src/protocol/overlay/seeds.ts";
import {
  OncePerSecond,
  RateLimits,
  senderLimits,
  sendersMax,
} from "../../../src/protocol/overlay/rate_limits.ts";
import type { Stage } from "../../../src/protocol/overlay/thresholds.ts";

Deno.test("a sender beyond its limit loses messages and is reported once a minute", () => {
  const it = new RateLimits();
  let afforded = 0;
  for (let nowMs = 0; nowMs < 60_000; nowMs += 2) {
    if (it.allows("loud", "copies", nowMs)) afforded++;
    it.allows("calm", "datagrams", nowMs);
    if (nowMs < 59_998) assert.deepEqual(it.take(nowMs), []);
  }
  assert.equal(afforded, 60 * senderLimits.copies);
  const shed = { datagrams: 0, copies: 30_000 - afforded, lists: 0 };
  assert.deepEqual(it.take(60_000), [{ sender: "loud", shed }]);
  assert.deepEqual(it.take(120_000), []);
});

Deno.test("made-up senders share one account", () => {
  const it = new RateLimits();
  const afforded = Array.from({ length: 20_000 }, (_, i) => i)
    .filter((i) => it.allows(`s${i}`, "datagrams", 0));
  assert.equal(afforded.length, sendersMax + senderLimits.datagrams);
  assert(it.size <= sendersMax + 1);
});

Deno.test("an id is allowed once a second, and only the latest are remembered", () => {
  const it = new OncePerSecond();
  const allowed = Array.from({ length: 50 }, (_, i) => i * 100)
    .filter((nowMs) => it.allows("a", nowMs));
  assert.deepEqual(allowed, [0, 1_000, 2_000, 3_000, 4_000]);
  for (let i = 0; i < 100_000; i++) assert(it.allows(`${i}`, 4_500));
  assert(!it.allows("99999", 4_500));
  assert(it.allows("0", 4_500), "the oldest ids are forgotten");
});

function member(name: string, address: string, stage: Stage = "reachable") {
  const endpoint = { address, port: 1 };
  const given = { name, kind: "remote", endpoint, lastSeenAtMs: 0 } as const;
  return newMember(given, { stage });
}

Deno.test("a round selects a reachable node, a silent one, and a seed if necessary", () => {
  const base = { seeds: ["10.0.0.8", "10.0.0.1", "10.0.0.2"], port: 1 };
  const ownAddresses = ["10.0.0.1"];
  const never = () => 0.99;
  const always = () => 0;
  const targets = (
    members: ReturnType<typeof member>[],
    random: () => number,
  ) =>
    gossipTargets({ ...base, ownAddresses, members }, random)
      .map(({ address }) => address);
  const known = member("b", "10.0.0.2");
  const gone = member("c", "10.0.0.3", "unreachable");
  const ourselves = member("d", "10.0.0.1");
  assert.deepEqual(targets([], always), ["10.0.0.8"]);
  assert.deepEqual(targets([ourselves], never), ["10.0.0.2"]);
  assert.deepEqual(targets([known, gone], never), [
    "10.0.0.2",
    "10.0.0.3",
  ]);
  assert.deepEqual(targets([known], always), [
    "10.0.0.2",
    "10.0.0.8",
  ]);
});

Deno.test("a node whose only seed is itself selects nobody", () => {
  const choice = {
    members: [],
    seeds: ["0:0:0:0:0:0:0:1"],
    ownAddresses: ["::1"],
    port: 1,
  };
  assert.deepEqual(gossipTargets(choice, () => 0), []);
});
