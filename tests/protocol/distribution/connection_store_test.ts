/**
 * Allowed names, proofs of the handshake, and deadlines of connections.
 *
 * @module
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { allowed, hostOf } from "../../../src/protocol/distribution/allow.ts";
import {
  EpmdRegistry,
  registrationsMax,
} from "../../../src/protocol/distribution/epmd_registry.ts";
import {
  claimOf,
  isHidden,
  isProof,
  mismatchOf,
  replyFrame,
} from "../../../src/protocol/distribution/handshake.ts";
import {
  dueOn,
  dueOnRookery,
  Traffic,
} from "../../../src/protocol/distribution/traffic.ts";
import { flagsOf } from "../../../src/wire/distribution/mod.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { storeOf } from "../../actors/distribution/parts.ts";

Deno.test("allow: names and hosts match patterns; without any, all are allowed", () => {
  assert.ok(allowed(undefined)("x@y"));
  const isAllowed = allowed({
    nodes: ["web-*@10.*", "db@h"],
    hosts: ["*.lan"],
  });
  for (const node of ["web-1@10.0.0.1", "web-@10.", "db@h", "any@a.lan"]) {
    assert.ok(isAllowed(node), node);
  }
  for (
    const node of ["web@10.0.0.1", "db@hh", "xdb@h", "any@lan", "a@b.lan.c"]
  ) {
    assert.ok(!isAllowed(node), node);
  }
  assert.ok(!allowed({})("x@y"), "lists that are empty allow nobody");
  assert.equal(hostOf("a@10.0.0.1"), "10.0.0.1");
});

Deno.test("allow: a pattern with stars matches like a regular expression, in one pass", async () => {
  const short = fc.string({
    unit: fc.constantFrom("a", "b", "*"),
    maxLength: 8,
  });
  const text = fc.string({ unit: fc.constantFrom("a", "b"), maxLength: 12 });
  await fc.assert(fc.property(short, text, (pattern, name) => {
    const expected = new RegExp(`^${pattern.replaceAll("*", ".*")}$`);
    assert.equal(allowed({ nodes: [pattern] })(name), expected.test(name));
  }));
  const hard = allowed({ nodes: [`${"a*".repeat(100)}b`] });
  assert.ok(!hard(`${"a".repeat(250)}@h`));
});

Deno.test("traffic: a keep-alive is due after a quarter of the tick time, the end after all of it", () => {
  const traffic = new Traffic(0);
  const due: string[] = [];
  for (let nowMs = 1_000; nowMs <= 80_000; nowMs += 1_000) {
    if (nowMs === 20_000) traffic.receivedAtMs = nowMs;
    const what = dueOn(traffic, nowMs, 60_000);
    if (what) due.push(`${what} ${nowMs / 1_000}`);
    if (what === "tick") traffic.sentAtMs = nowMs;
  }
  assert.deepEqual(
    due,
    ["tick 15", "tick 30", "tick 45", "tick 60", "tick 75", "silence 80"],
  );
});

Deno.test("traffic: a silent Rookery node gets a keep-alive each second, and is down before 5 s", () => {
  const traffic = new Traffic(0);
  const due = [400, 1_400, 2_400, 3_400, 4_400]
    .map((nowMs) => dueOnRookery(traffic, nowMs, 3_500));
  assert.deepEqual(due, [undefined, "tick", "tick", "tick", "silence"]);
});

Deno.test("traffic: the time by which a check is late doesn't count as silence", () => {
  const traffic = new Traffic(0);
  const count = (nowMs: number) => traffic.countSilence(nowMs);
  assert.deepEqual([900, 3_800, 6_700].map(count), [900, 1_900, 2_900]);
  // Received just before another stall.
  traffic.receivedAtMs = 6_701;
  assert.deepEqual([9_600, 10_600].map(count), [1_000, 2_000]);
});

Deno.test("traffic: a node that is behind counts no silence, and sends keep-alives whatever it receives", () => {
  const traffic = new Traffic(0);
  traffic.isBehind = true;
  for (let nowMs = 1_000; nowMs < 9_000; nowMs += 1_000) {
    assert.equal(dueOnRookery(traffic, nowMs, 3_500), "tick");
  }
  traffic.receivedAtMs = 9_000;
  assert.equal(dueOnRookery(traffic, 9_000, 3_500), "tick");
});

Deno.test("traffic: a shorter tick time applies only after peers can know of it", () => {
  let nowMs = 0;
  const store = storeOf(() => nowMs);
  assert.equal(store.silentMs(), 60_000);
  store.reconfigure({ ...store.settings, net_ticktime: 4 });
  nowMs = 59_999;
  assert.equal(store.silentMs(), 60_000);
  nowMs = 60_000;
  assert.equal(store.silentMs(), 4_000);
});

const us = {
  node: "a@h",
  creation: 5,
  flags: flagsOf({ hidden: false }),
  cookie: new Secret("monster"),
};

Deno.test("handshake: a proof needs the cookie, and is valid only for its challenge", () => {
  const { digest } = replyFrame(us, 77, 88);
  assert.ok(isProof(us, 77, digest));
  assert.ok(!isProof(us, 78, digest));
  assert.ok(!isProof({ ...us, cookie: new Secret("guess") }, 77, digest));
  assert.ok(!isProof(us, 77, digest.subarray(1)));
});

Deno.test("handshake: another node than the dialled one is refused with a reason", () => {
  const them = { node: "b@h", creation: 5, flags: us.flags };
  assert.equal(mismatchOf(them, "b@h", us), undefined);
  assert.equal(mismatchOf(them, "c@h", us), "wrong_name");
  assert.equal(mismatchOf({ ...them, flags: 1n }, "b@h", us), "flags_missing");
  assert.equal(mismatchOf({ ...them, node: "a@h" }, "alias@h", us), "self");
  assert.ok(!claimOf({ ...them, flags: 0n }).isCapable);
});

Deno.test("handshake: a node is hidden unless both nodes are visible", () => {
  const seen = flagsOf({ hidden: false });
  const unseen = flagsOf({ hidden: true });
  const them = { node: "b@h", creation: 5 };
  const isHiddenFrom = (ours: bigint, theirs: bigint) =>
    isHidden({ ...us, flags: ours }, { ...them, flags: theirs });
  assert.ok(!isHiddenFrom(seen, seen));
  assert.ok(isHiddenFrom(seen, unseen));
  assert.ok(isHiddenFrom(unseen, seen));
});

Deno.test("EPMD's registry: a name belongs to one connection until that closes", () => {
  const registry = new EpmdRegistry();
  const node = (name: string) => ({
    name,
    port: 9,
    hidden: false,
    highest: 6,
    lowest: 5,
  });
  const alive = (client: string, name: string) =>
    registry.answer(client, { type: "alive", ...node(name) }, 77);
  assert.deepEqual(alive("1", "a"), { type: "alive", result: 0, creation: 77 });
  assert.deepEqual(alive("2", "a"), { type: "alive", result: 1, creation: 77 });
  assert.deepEqual(alive("1", "b"), { type: "alive", result: 1, creation: 77 });
  const asked = (name: string) =>
    registry.answer("3", { type: "port_please", name }, 1).type;
  assert.deepEqual([asked("a"), asked("b")], ["port", "not_found"]);
  assert.deepEqual(registry.answer("3", { type: "names" }, 1), {
    type: "names",
    entries: [{ name: "a", port: 9 }],
  });
  registry.left("2");
  assert.equal(asked("a"), "port");
  registry.left("1");
  assert.equal(asked("a"), "not_found");
  for (let i = 0; i <= registrationsMax; i++) alive(`c${i}`, `n${i}`);
  const all = registry.answer("3", { type: "names" }, 1);
  assert.equal(all.type === "names" && all.entries.length, registrationsMax);
});
