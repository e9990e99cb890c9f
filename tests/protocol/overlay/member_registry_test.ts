import assert from "node:assert/strict";
import * as fc from "fast-check";
import { AckRows, takeRows } from "../../../src/protocol/overlay/ack_rows.ts";
import { reportersMax } from "../../../src/protocol/overlay/reported_heartbeats.ts";
import { MemberRegistry } from "../../../src/protocol/overlay/member_registry.ts";
import {
  silenceMsMax,
  thresholdsOf,
} from "../../../src/protocol/overlay/thresholds.ts";
import type { DigestMember } from "../../../src/wire/gossiperl/digests.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { stageOf } from "./stages.ts";

const overlaySecret = new Secret("overlay");
const clientSecret = new Secret("client");
const remote = { address: "10.0.0.2", kind: "remote" } as const;
const local = { address: "127.0.0.1", kind: "local" } as const;
const thresholds = thresholdsOf({
  quarantine_after: 20,
  max_quarantined: 10,
  drop_unreachable_after: 180,
});
/** Our clock in ms. A reporter's may differ by any amount. */
const t0 = 1_000_000_000;

function registry(membersMax = 100): MemberRegistry {
  return new MemberRegistry({
    memberName: "us",
    secret: overlaySecret,
    family: "ipv4",
    thresholds,
    membersMax,
  }, (atMs = 0) => atMs);
}

function digest(name: string, secret = overlaySecret, port = 6666) {
  return { name, port, secret };
}

/** An ack of `reporter`, whose clock reads `heartbeat`. */
function ack(
  reporter: string,
  heartbeat: number,
  rows: readonly (Partial<DigestMember> & { name: string })[],
) {
  const filled = rows.map((row) => ({
    ip: "10.0.0.9",
    port: 6666,
    heartbeat,
    ...row,
  }));
  return {
    type: "digestAck",
    name: reporter,
    heartbeat,
    replyId: "id",
    membership: filled,
  } as const;
}

function heardOf(it: MemberRegistry, name: string): number | undefined {
  return it.table.get(name)?.lastSeenAtMs;
}

Deno.test("a digest adds its sender if the secret is right", () => {
  const it = registry();
  const trials: [
    d: ReturnType<typeof digest>,
    from: typeof remote | typeof local,
    outcome: string,
  ][] = [
    [digest("us"), remote, "own_name"],
    [digest("a", clientSecret), remote, "wrong_secret"],
    [digest("a"), remote, "new"],
    [digest("a"), remote, "known"],
    [digest("a", clientSecret), remote, "wrong_secret"],
    [digest("a", clientSecret), local, "name_taken"],
    [digest("c", clientSecret), local, "new"],
    [digest("c", overlaySecret), local, "wrong_secret"],
    [digest("c", overlaySecret), remote, "name_taken"],
    [digest("c", clientSecret), local, "known"],
    [digest("d", overlaySecret, 0), remote, "bad_address"],
    [digest("", overlaySecret), remote, "bad_row"],
  ];
  for (const [given, from, outcome] of trials) {
    const result = it.receive(given, from, t0);
    const seen = result.refusal ?? (result.isNew ? "new" : "known");
    assert.equal(seen, outcome, `${given.name} ${from.kind}`);
  }
  assert.equal(it.table.size, 2);
  assert.deepEqual(it.table.at({ address: "127.0.0.1", port: 6666 }), ["c"]);
});

Deno.test("a member that moves is found at its new endpoint", () => {
  const it = registry();
  it.receive(digest("a"), remote, t0);
  it.receive(
    digest("a", overlaySecret, 7),
    { ...remote, address: "10.0.0.3" },
    t0,
  );
  assert.deepEqual(it.table.at({ address: "10.0.0.2", port: 6666 }), []);
  assert.deepEqual(it.table.at({ address: "10.0.0.3", port: 7 }), ["a"]);
});

Deno.test("a member's stage depends only on its own silence", () => {
  const it = registry();
  it.receive(digest("a"), remote, t0);
  for (let seconds = 0; seconds < 200; seconds++) {
    const nowMs = t0 + seconds * 1_000;
    it.receive(digest("busy"), remote, nowMs);
    const silenceMs = seconds * 1_000;
    const due = it.due(nowMs, 10);
    const member = it.table.get("a");
    const next = stageOf(silenceMs, thresholds);
    assert.deepEqual(due, member && member.stage !== next ? ["a"] : []);
    if (due.length > 0 && next === "dropped") it.drop("a");
    else it.setStage("a", next);
  }
  assert.equal(it.table.get("a"), undefined);
  assert.equal(it.table.get("busy")?.stage, "reachable");
});

Deno.test("with drop_unreachable_after: 0, unreachable members stay", () => {
  const never = thresholdsOf({
    quarantine_after: 20,
    max_quarantined: 10,
    drop_unreachable_after: 0,
  });
  assert.equal(silenceMsMax("unreachable", never), Infinity);
});

Deno.test("a check of ten thousand members returns at most a slice of the silent ones", () => {
  const it = registry(20_000);
  for (let i = 0; i < 10_000; i++) it.receive(digest(`m${i}`), remote, t0);
  assert.deepEqual(it.due(t0, 128), []);
  assert.deepEqual(it.due(t0 + 19_999, 128), []);
  assert.equal(it.due(t0 + 20_000, 128).length, 128);
});

Deno.test("rows about ourselves, this host and its clients are refused", () => {
  const it = registry();
  it.receive(digest("client", clientSecret), local, t0);
  it.receive(digest("node"), remote, t0);
  const rows = [
    { name: "us", ip: "10.6.6.6" },
    { name: "client", ip: "10.6.6.6" },
    { name: "x", ip: "127.0.0.1" },
    { name: "x", ip: "239.1.1.1" },
    { name: "x", ip: "255.255.255.255" },
    { name: "x", ip: "fd00::1" },
    { name: "x", ip: "nonsense" },
    { name: "x", port: 70_000 },
    { name: "", ip: "10.0.0.3" },
    { name: "x", heartbeat: NaN },
    { name: "good" },
  ];
  const { refreshed, refused } = it.report(ack("node", 50, rows), remote, t0);
  assert.deepEqual(refreshed.map(({ member }) => member.name), ["good"]);
  assert.deepEqual(Object.fromEntries(refused), {
    local_row: 2,
    bad_address: 5,
    bad_row: 2,
  });
  assert.equal(it.table.get("client")?.endpoint.address, "127.0.0.1");
  const byClient = it.report(ack("client", 50, [{ name: "y" }]), local, t0);
  assert.deepEqual([...byClient.refused], [["local_row", 1]]);
});

Deno.test("a node on this computer that lists itself causes no refusal", () => {
  const it = registry();
  const rows = [{ name: "node", ip: "127.0.0.1" }];
  const { refreshed, refused } = it.report(ack("node", 50, rows), local, t0);
  assert.deepEqual([refreshed, [...refused]], [[], []]);
});

Deno.test("nodes on this computer that list each other cause no refusal, and keep nobody alive", () => {
  const it = registry();
  const neighbour = { address: "127.0.0.1", kind: "remote" } as const;
  it.receive(digest("west"), neighbour, t0);
  it.receive(digest("far"), remote, t0);
  it.receive(digest("client", clientSecret), local, t0);
  const report = (name: string) => {
    const rows = [{ name, ip: "127.0.0.1" }];
    return [...it.report(ack("south", 50, rows), neighbour, t0 + 9).refused];
  };
  assert.deepEqual(report("west"), []);
  assert.equal(heardOf(it, "west"), t0);
  for (const name of ["far", "client", "unknown"]) {
    assert.deepEqual(report(name), [["local_row", 1]], name);
  }
});

Deno.test("a sender's own row gets the sender's address", () => {
  const it = registry();
  it.report(ack("seed", 50, [{ name: "seed", ip: "0.0.0.0" }]), remote, t0);
  assert.equal(it.table.get("seed")?.endpoint.address, "10.0.0.2");
  assert.equal(it.table.get("seed")?.lastSeenAtMs, t0);
});

Deno.test("reports keep a member alive only with newer heartbeats, on any clock", () => {
  for (const skew of [-7_200, 0, 7_200]) {
    const clock = t0 / 1_000 + skew;
    const it = registry();
    it.report(ack("x", clock, [{ name: "m" }]), remote, t0);
    assert.equal(heardOf(it, "m"), t0 - 1_000);
    // Repeating the same row proves nothing.
    for (let second = 1; second < 15; second++) {
      const rows = [{ name: "m", heartbeat: clock }];
      it.report(ack("x", clock + second, rows), remote, t0 + second * 1_000);
      assert.equal(heardOf(it, "m"), t0 - 1_000);
    }
    // A row with a newer heartbeat counts from when its reporter received it.
    const rows = [{ name: "m", heartbeat: clock + 12 }];
    it.report(ack("x", clock + 16, rows), remote, t0 + 16_000);
    assert.equal(heardOf(it, "m"), t0 + 11_000);
    // An older one doesn't undo that, and the time is never in the future.
    const back = [{ name: "m", heartbeat: clock + 13 }];
    it.report(ack("x", clock + 18, back), remote, t0 + 17_000);
    assert.equal(heardOf(it, "m"), t0 + 11_000);
  }
});

Deno.test("a growing heartbeat from an unknown clock refreshes a member but is not passed on", () => {
  const it = registry();
  const row = (heartbeat: number) => [{ name: "m", heartbeat }];
  const far = 9_000_000;
  it.report(ack("real", 1_000, row(far)), remote, t0);
  assert.equal(it.table.get("m"), undefined);
  it.report(ack("real", 1_002, row(far)), remote, t0 + 2_000);
  assert.equal(it.table.get("m"), undefined);
  it.report(ack("real", 1_004, row(far + 2)), remote, t0 + 4_000);
  assert.equal(heardOf(it, "m"), t0 + 4_000);
  const rows = new AckRows(it.table);
  assert.deepEqual(rows.rows("remote", t0 + 4_000).rows, []);
});

Deno.test("two nodes that only repeat each other's rows drop a dead member", () => {
  for (const [skewA, skewB] of [[0, 0], [3_600, -50], [-1, 7_200]]) {
    const nodes = [registry(), registry()];
    const skews = [skewA!, skewB!];
    const clocks = (nowMs: number) =>
      skews.map((skew) => Math.floor(nowMs / 1_000) + skew);
    for (const it of nodes) it.receive(digest("m"), remote, t0 + 700);
    for (let nowMs = t0; nowMs < t0 + 60_000; nowMs += 700) {
      for (const [who, it] of nodes.entries()) {
        const heartbeat = clocks(nowMs)[who]!;
        const other = nodes[1 - who]!;
        const rows = new AckRows(it.table).rows("remote", nowMs).rows
          .map((row) => ({ ...row, heartbeat: row.heartbeat + skews[who]! }));
        other.receive(digest(`node${who}`), remote, nowMs);
        other.report(ack(`node${who}`, heartbeat, rows), remote, nowMs);
        for (const name of it.due(nowMs, 10)) it.setStage(name, "quarantine");
      }
    }
    for (const it of nodes) {
      assert.equal(heardOf(it, "m"), t0 + 700);
      assert.equal(it.table.get("m")?.stage, "quarantine");
    }
  }
});

Deno.test("nodes that missed a member's exit don't bring it back", () => {
  const it = registry();
  it.receive(digest("x"), remote, t0);
  it.receive(digest("m"), remote, t0);
  it.leave("m", t0);
  const report = (heartbeat: number, atMs: number) =>
    it.report(ack("x", atMs / 1_000, [{ name: "m", heartbeat }]), remote, atMs);
  report(t0 / 1_000, t0 + 1_000);
  report(t0 / 1_000 + 1, t0 + 3_000);
  assert.equal(it.table.get("m"), undefined);
  // A node that never notices the death repeats the same row, which changes nothing either.
  for (let second = 20; second < 200; second += 2) {
    report(t0 / 1_000 + 1, t0 + second * 1_000);
  }
  assert.equal(it.table.get("m"), undefined);
  report(t0 / 1_000 + 200, t0 + 200_000);
  assert.notEqual(it.table.get("m"), undefined);
});

Deno.test("a member that left can rejoin with a digest", () => {
  const it = registry();
  it.receive(digest("m"), remote, t0);
  it.leave("m", t0);
  const result = it.receive(digest("m"), remote, t0 + 1);
  assert(result.refusal === undefined && result.isNew);
});

Deno.test("made-up names take at most half of the places, and never a client's name", () => {
  const it = registry(20);
  const rows = Array.from({ length: 50 }, (_, i) => ({ name: `m${i}` }));
  const { refused } = it.report(ack("evil", 50, rows), remote, t0);
  assert.equal(it.table.size, 10);
  assert.deepEqual([...refused], [["names_per_address", 40]]);
  const result = it.receive(digest("m3", clientSecret), local, t0);
  assert(result.refusal === undefined && result.member.kind === "local");
  for (let i = 0; i < 20; i++) it.receive(digest(`n${i}`), remote, t0);
  assert.equal(it.table.size, 20);
  assert.deepEqual(it.receive(digest("late"), remote, t0), {
    refusal: "members_full",
  });
});

Deno.test("the number of reporters per member is limited", () => {
  const it = registry();
  for (let i = 0; i < 10 * reportersMax; i++) {
    it.report(ack(`r${i}`, 50, [{ name: "m" }]), remote, t0);
  }
  assert.equal(it.table.size, 1);
});

Deno.test("rows and their version change only with their content", () => {
  const it = registry();
  const rows = new AckRows(it.table);
  it.receive(digest("a"), remote, t0);
  const first = rows.rows("remote", t0);
  assert.deepEqual(first.rows, [
    { name: "a", ip: "10.0.0.2", port: 6666, heartbeat: 1_000_000 },
  ]);
  assert.deepEqual(rows.rows("local", t0).rows, []);
  it.receive(digest("a"), remote, t0 + 900);
  assert.equal(rows.rows("remote", t0 + 900).version, first.version);
  assert.equal(rows.rows("remote", t0 + 5_000).version, first.version);
  it.receive(digest("a"), remote, t0 + 5_001);
  assert.equal(rows.rows("remote", t0 + 6_000).version, first.version + 1);
  it.receive(digest("b"), remote, t0 + 6_001);
  assert.equal(rows.rows("remote", t0 + 6_001).rows.length, 2);
  it.setStage("a", "quarantine");
  const names = rows.rows("remote", t0 + 6_002).rows.map(({ name }) => name);
  assert.deepEqual(names, ["b"]);
});

Deno.test("a requester receives all rows within the expected number of rounds", async () => {
  await fc.assert(fc.property(
    fc.integer({ min: 0, max: 50 }),
    fc.integer({ min: 1, max: 60 }),
    (count, fits) => {
      const rows = Array.from({ length: count }, (_, i) => i);
      const requester = { rowsCursor: 0 };
      const sent = new Set<number>();
      for (let round = 0; round < Math.ceil(count / fits); round++) {
        const taken = takeRows(rows, requester, () => Math.min(fits, count));
        assert.equal(new Set(taken).size, taken.length);
        for (const row of taken) sent.add(row);
      }
      assert.equal(sent.size, count);
    },
  ));
});

Deno.test("a reported heartbeat is never in the future and never replaces a newer one", async () => {
  const step = fc.record({
    reporter: fc.constantFrom("us2", "x", "y"),
    clock: fc.integer({ min: 0, max: 100 }),
    heartbeat: fc.integer({ min: 0, max: 100 }),
    waitMs: fc.integer({ min: 0, max: 3_000 }),
    isAlive: fc.boolean(),
  });
  await fc.assert(fc.property(fc.array(step), (steps) => {
    const it = registry();
    let nowMs = t0;
    let before = -Infinity;
    for (const { reporter, clock, heartbeat, waitMs, isAlive } of steps) {
      nowMs += waitMs;
      if (isAlive) it.receive(digest("m"), remote, nowMs);
      it.report(
        ack(reporter, clock, [{ name: "m", heartbeat }]),
        remote,
        nowMs,
      );
      const lastSeenAtMs = heardOf(it, "m") ?? -Infinity;
      assert(lastSeenAtMs <= nowMs && lastSeenAtMs >= before);
      before = lastSeenAtMs;
    }
  }));
});
