import assert from "node:assert/strict";
import * as fc from "fast-check";
import { backoffMsMax } from "../../../src/protocol/general/backoff.ts";
import {
  dialsMax,
  foreignNames,
} from "../../../src/protocol/distribution/dial_queues.ts";
import {
  dialedNodesMax,
  Dialing,
  quickRetryMs,
  unreportedRetriesMax,
} from "../../../src/protocol/distribution/dialing.ts";

const nobody = () => false;
const fresh = (random = 0.5) => new Dialing(() => random);

Deno.test("dialing: concurrent attempts are limited, and the others wait in order", () => {
  const dialing = fresh();
  const names = Array.from({ length: 40 }, (_, i) => `n${i}@h`);
  for (const name of names) dialing.want(name, "asked", 0);
  assert.deepEqual(dialing.take(0, nobody), names.slice(0, dialsMax));
  assert.deepEqual(dialing.take(0, nobody), []);
  dialing.failed("n3@h", "refused", 10);
  dialing.connected("n0@h");
  assert.deepEqual(dialing.take(10, nobody), ["n16@h", "n17@h"]);
});

Deno.test("dialing: the discovered nodes of one host are dialled one after the other", () => {
  const dialing = fresh();
  for (const name of ["a@10.0.0.1", "b@10.0.0.1", "c@10.0.0.2"]) {
    dialing.want(name, "discovered", 0, name.slice(2));
  }
  assert.deepEqual(dialing.take(0, nobody), ["a@10.0.0.1", "c@10.0.0.2"]);
  dialing.connected("a@10.0.0.1");
  assert.deepEqual(dialing.take(1, nobody), ["b@10.0.0.1"]);
});

Deno.test("dialing: a discovered node waits after a failure; a requested one doesn't", () => {
  const dialing = fresh();
  dialing.want("b@h", "discovered", 0);
  dialing.take(0, nobody);
  const { retryInMs } = dialing.failed("b@h", "refused", 100);
  assert.equal(dialing.want("b@h", "discovered", 99 + retryInMs), false);
  assert.equal(dialing.want("b@h", "discovered", 100 + retryInMs), true);
  dialing.take(100 + retryInMs, nobody);
  const again = dialing.failed("b@h", "refused", 1_000);
  assert.ok(again.retryInMs > retryInMs, "the pause does not grow");
  assert.equal(dialing.want("b@h", "asked", 1_000), true);
});

Deno.test("dialing: a reason is reported once", () => {
  const dialing = fresh();
  const fail = (reason: string, nowMs: number) => {
    dialing.want("b@h", "asked", nowMs);
    dialing.take(nowMs, nobody);
    return dialing.failed("b@h", reason, nowMs).isNotification;
  };
  assert.deepEqual(
    ["refused", "refused", "timed_out", "refused"].map(fail),
    [true, false, true, true],
  );
});

Deno.test("dialing: a node to keep connected is dialled until it is connected, and again when it is lost", () => {
  const dialing = fresh();
  dialing.want("b@h", "kept", 0);
  assert.deepEqual(dialing.take(0, nobody), ["b@h"]);
  dialing.failed("b@h", "refused", 0);
  dialing.renew(backoffMsMax);
  assert.deepEqual(dialing.take(backoffMsMax, nobody), ["b@h"]);
  dialing.connected("b@h");
  dialing.renew(100_000);
  assert.deepEqual(dialing.take(100_000, nobody), []);
  dialing.lost("b@h", 100_000);
  dialing.renew(100_000);
  assert.deepEqual(dialing.take(100_000, nobody), [], "there is a pause");
  dialing.renew(101_000);
  assert.deepEqual(dialing.take(101_000, nobody), ["b@h"]);
  dialing.forget("b@h");
  dialing.renew(200_000);
  assert.deepEqual(dialing.take(200_000, nobody), []);
});

Deno.test("dialing: a node whose attempt yielded is dialled again if someone waits for it", () => {
  const dialing = fresh();
  for (
    const [name, wish] of [["b@h", "asked"], ["c@h", "discovered"]] as const
  ) {
    dialing.want(name, wish, 0);
    dialing.take(0, nobody);
    dialing.yielded(name, 0);
  }
  dialing.renew(60_000);
  assert.deepEqual(dialing.take(60_000, nobody), ["b@h"]);
});

Deno.test("dialing: a held node keeps waiting and doesn't block others", () => {
  const dialing = fresh();
  for (const name of ["b@h", "c@h"]) dialing.want(name, "discovered", 5);
  const isHeld = (node: string, sinceMs: number) =>
    node === "b@h" && sinceMs === 5;
  assert.deepEqual(dialing.take(6, isHeld), ["c@h"]);
  assert.deepEqual(dialing.take(7, nobody), ["b@h"]);
});

Deno.test("dialing: made-up names are limited, and forgotten later", () => {
  const dialing = fresh();
  for (let i = 0; i < dialedNodesMax + 10; i++) {
    dialing.want(`n${i}@h`, "discovered", 0);
  }
  assert.equal(dialing.size, dialedNodesMax);
  assert.ok(dialing.want("asked@h", "asked", 0));
  const taken = dialing.take(0, nobody);
  assert.equal(taken[0], "asked@h");
  for (const node of taken) dialing.failed(node, "refused", 0);
  dialing.tidy(1_000_000);
  assert.equal(dialing.size, 0);
});

/** A sender of 300 made-up names a second, whose hosts never respond, so that each attempt takes 2 s. */
function flood(
  dialing: Dialing,
  seconds: number,
  hostOf: (i: number) => string,
) {
  const attempts: string[] = [];
  const ends: { node: string; atMs: number }[] = [];
  for (let i = 0; i < seconds * 300; i++) {
    const nowMs = i * 1_000 / 300;
    dialing.want(`x${i}@${hostOf(i)}`, "discovered", nowMs, "10.0.0.66");
    while (ends[0] && ends[0].atMs <= nowMs) {
      dialing.failed(ends.shift()!.node, "epmd_timed_out", nowMs);
    }
    for (const node of dialing.take(nowMs, nobody)) {
      attempts.push(node);
      ends.push({ node, atMs: nowMs + 2_000 });
    }
    if (i % 300 === 0) dialing.tidy(nowMs);
  }
  return { attempts, nowMs: seconds * 1_000 };
}

for (const host of ["10.0.0.66", "10.0.0.99"]) {
  Deno.test(`dialing: a flood of names at ${host} from one sender delays no others`, () => {
    const dialing = fresh();
    const { nowMs } = flood(dialing, 20, () => host);
    dialing.want("b@10.0.0.2", "discovered", nowMs, "10.0.0.2");
    dialing.want("c@web", "discovered", nowMs, "10.0.0.3");
    dialing.want("d@10.0.0.4", "asked", nowMs);
    assert.deepEqual(
      [...dialing.take(nowMs, nobody)].slice(0, 3),
      ["d@10.0.0.4", "b@10.0.0.2", "c@web"],
    );
  });
}

Deno.test("dialing: one sender can cause few attempts at other hosts", () => {
  const { attempts } = flood(fresh(), 60, (i) => `10.1.0.${i % 250}`);
  const { burst, perSecond } = foreignNames.ratePerIntroducer;
  assert.ok(attempts.length <= burst + 60 * perSecond, `${attempts.length}`);
});

Deno.test("dialing: many senders together can cause few attempts at other hosts", () => {
  const dialing = fresh();
  let attempts = 0;
  for (let nowMs = 0; nowMs < 60_000; nowMs += 10) {
    const sender = `10.${nowMs % 200}.${nowMs % 199}.1`;
    dialing.want(`x${nowMs}@victim`, "discovered", nowMs, sender);
    for (const node of dialing.take(nowMs, nobody)) {
      attempts++;
      dialing.failed(node, "refused", nowMs);
    }
  }
  const { burst, perSecond } = foreignNames.rate;
  assert.ok(attempts <= burst + 60 * perSecond, `${attempts}`);
});

Deno.test("dialing: a name is served sooner once its own host announces it", () => {
  const dialing = fresh();
  flood(dialing, 5, () => "10.0.0.2");
  dialing.want("b@10.0.0.2", "discovered", 5_000, "10.0.0.66");
  assert.ok(!dialing.take(5_000, nobody).includes("b@10.0.0.2"));
  dialing.want("b@10.0.0.2", "discovered", 5_000, "10.0.0.2");
  assert.deepEqual(dialing.take(5_000, nobody), ["b@10.0.0.2"]);
});

Deno.test("dialing: a kept node is missing from a failure until it is connected, released or forgotten", () => {
  const dialing = fresh();
  const fail = () => dialing.failed("b@h", "refused", 0);
  const ends = [
    () => dialing.connected("b@h"),
    () => dialing.release("b@h"),
    () => dialing.forget("b@h"),
  ];
  for (const end of ends) {
    dialing.want("b@h", "discovered", 0);
    fail();
    assert.ok(!dialing.isIncomplete, "nobody keeps it connected");
    dialing.want("b@h", "kept", 0);
    assert.ok(dialing.isIncomplete);
    fail();
    assert.ok(dialing.isIncomplete);
    end();
    assert.ok(!dialing.isIncomplete);
    dialing.forget("b@h");
  }
  dialing.want("b@h", "kept", 0);
  dialing.connected("b@h");
  dialing.lost("b@h", 0);
  assert.ok(dialing.isIncomplete);
});

Deno.test("dialing: random operations never exceed the limit, and never dial a node twice", async () => {
  const step = fc.tuple(
    fc.constantFrom(
      ...["want", "keep", "discover", "take", "fail", "up", "lost", "yield"],
      ...["release", "forget", "tidy", "reset"],
    ),
    fc.nat(30),
  );
  await fc.assert(fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
    const dialing = fresh();
    const out = new Set<string>();
    let nowMs = 0;
    for (const [what, number] of steps) {
      const node = `n${number}@h`;
      nowMs += 500;
      if (what === "want") dialing.want(node, "asked", nowMs);
      if (what === "keep") dialing.want(node, "kept", nowMs);
      if (what === "discover") {
        dialing.want(node, "discovered", nowMs, `10.0.0.${number % 3}`);
      }
      if (what === "release") dialing.release(node);
      if (what === "tidy") dialing.tidy(nowMs);
      if (what === "reset") {
        dialing.reset();
        out.clear();
      }
      if (what === "forget") dialing.forget(node);
      if (what === "take") {
        dialing.renew(nowMs);
        for (const taken of dialing.take(nowMs, nobody)) {
          assert.ok(!out.has(taken), `${taken} is dialled twice`);
          out.add(taken);
        }
      }
      if (what === "fail") dialing.failed(node, "refused", nowMs);
      if (what === "up") dialing.connected(node);
      if (what === "lost") dialing.lost(node, nowMs);
      if (what === "yield") dialing.yielded(node, nowMs);
      if (["fail", "up", "lost", "yield", "forget"].includes(what)) {
        out.delete(node);
      }
      assert.ok(out.size <= 2 * dialsMax);
      for (const each of out) assert.ok(dialing.isDialing(each));
    }
  }));
});

Deno.test("dialing: a listed node that isn't running gets a few quick retries before it is reported", () => {
  const dialing = fresh();
  dialing.want("b@h", "listed", 0, "h");
  const outcomes: string[] = [];
  for (let nowMs = 0; dialing.take(nowMs, nobody).length > 0;) {
    const failed = dialing.failed("b@h", "not_registered", nowMs);
    outcomes.push(`${failed.isRetriedSoon} ${failed.isNotification}`);
    if (!failed.isRetriedSoon) break;
    dialing.retry("b@h", nowMs + 100);
    assert.deepEqual(dialing.take(nowMs + 100, nobody), [], "too early");
    dialing.retry("b@h", nowMs += quickRetryMs);
  }
  const quiet = Array(unreportedRetriesMax).fill("true false");
  assert.deepEqual(outcomes, [...quiet, "false true"]);
});

Deno.test("dialing: a node that only a heartbeat names, or whose cookie differs, gets no quick retry", () => {
  for (
    const [wish, reason, isReported] of [
      ["discovered", "not_registered", false],
      ["kept", "wrong_cookie", true],
    ] as const
  ) {
    const dialing = fresh();
    dialing.want("b@h", wish, 0, "h");
    dialing.take(0, nobody);
    const { isRetriedSoon, isNotification } = dialing.failed("b@h", reason, 0);
    assert.deepEqual([isRetriedSoon, isNotification], [false, isReported]);
  }
});

Deno.test("dialing: an absent node is reported once a later heartbeat shows that it didn't just fail to start", () => {
  const dialing = fresh();
  const outcomes = [0, 5_000].map((nowMs) => {
    dialing.want("b@h", "discovered", nowMs, "h");
    assert.equal(dialing.take(nowMs, nobody).length, 1);
    const failed = dialing.failed("b@h", "not_registered", nowMs);
    return [failed.isNotification, failed.onlyAnnounces];
  });
  assert.deepEqual(outcomes, [[false, false], [true, true]]);
});

Deno.test("dialing: a quick retry leaves a node alone that is being dialled or has connected", () => {
  const dialing = fresh();
  dialing.want("b@h", "kept", 0);
  dialing.take(0, nobody);
  dialing.retry("b@h", 1_000);
  assert.deepEqual(dialing.take(1_000, nobody), []);
  dialing.connected("b@h");
  dialing.retry("b@h", 2_000);
  assert.deepEqual(dialing.take(2_000, nobody), []);
});

Deno.test("dialing: only the first heartbeat after a silence ends a pause", () => {
  const dialing = fresh(0.99);
  const fail = (nowMs: number) => {
    dialing.take(nowMs, nobody);
    dialing.failed("b@h", "wrong_cookie", nowMs);
  };
  for (let attempt = 0; attempt < 8; attempt++) {
    dialing.want("b@h", "asked", 0);
    fail(0);
  }
  assert.equal(dialing.want("b@h", "listed", 100, "h"), false);
  assert.equal(dialing.want("b@h", "discovered", 100, "h"), true);
  fail(100);
  assert.equal(dialing.want("b@h", "discovered", 200, "h"), false);
});
