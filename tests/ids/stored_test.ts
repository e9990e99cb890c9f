import assert from "node:assert/strict";
import {
  keptKeyOf,
  keyOf,
  moveOut,
  takeIn,
} from "../../src/durable/format/receipts.ts";
import {
  digestUnder,
  knownAnswer,
  newBookkeeping,
  settleOwed,
} from "../../src/durable/format/record.ts";
import {
  Receipts,
  RECEIPTS_MAX,
} from "../../src/protocol/messaging/keyed_receipts.ts";
import { OLDER_IDS_MAX } from "../../src/protocol/messaging/older_ids.ts";
import {
  differenceFrom,
  requestIdOf,
} from "../../src/protocol/messaging/request_ids.ts";
import { alone } from "../handlers/cases.ts";
import { testKinds } from "../postpone/cluster.ts";
import { asker, till } from "./cases.ts";
import { begun } from "../keyed/begun.ts";

const reply = { type: "reply", value: "5" } as const;
const repeat = { digest: "12345678", author: "" };
const wanted = { id: "a", isKept: true };

Deno.test("the digest of an event never changes, since stores have it", () => {
  const event = { type: "pay", at: new Date(0), lines: [{ b: 1n, a: null }] };
  assert.equal(requestIdOf({ id: "a" }, event, undefined!)!.digest, "41v2ImO8");
});

Deno.test("a receipt of 0.13.0, which ends with spaces and tabs, matches any event", () => {
  for (
    const [key, body] of [
      [keyOf(wanted), reply],
      [keptKeyOf(wanted)!, [
        0,
        reply,
      ]],
    ] as const
  ) {
    const bookkeeping = newBookkeeping("");
    const receipt = {
      key,
      n: 1,
      expiresAtMs: null,
      body: `${JSON.stringify(body)}\t \t`,
    };
    takeIn(bookkeeping, wanted, receipt);
    assert.deepEqual(knownAnswer(bookkeeping, "a"), reply);
    assert.equal(
      differenceFrom(digestUnder(bookkeeping, "a"), repeat),
      undefined,
    );
  }
});

Deno.test("the id of work whose reply 0.13.0 has left owed still gets its day", () => {
  const bookkeeping = newBookkeeping("");
  bookkeeping.owed = [{ tag: "rookery.reply 1", id: "a", keptMs: 86_400_000 }];
  settleOwed(bookkeeping, "rookery.reply 1", reply, true);
  assert.equal(
    differenceFrom(digestUnder(bookkeeping, "a"), repeat),
    undefined,
  );
  const { receipts } = moveOut(bookkeeping, {
    machineLength: 0,
    seq: 1,
    wallMs: 0,
  })!;
  assert.ok(receipts!.some(({ key }) => key === keptKeyOf(wanted)));
});

Deno.test("a displaced id takes 20 characters, and expires between five minutes and 30 s later", () => {
  const receipts = new Receipts();
  for (let n = 0; n < RECEIPTS_MAX + 2; n++) {
    begun(receipts, `${n}`, ["12345678", n]);
  }
  const packed = receipts.packed(), loaded = new Receipts(packed);
  assert.deepEqual(packed.older!.map(([, text]) => text.length), [20, 20]);
  const knownAt = (
    wallMs: number,
  ) => (loaded.expire(wallMs, wallMs),
    ["0", "1"].map((id) => !!loaded.find(id)));
  assert.deepEqual(knownAt(300_000), [true, true]);
  assert.deepEqual(knownAt(300_001), [false, true]);
  assert.deepEqual(knownAt(330_001), [false, false]);
});

Deno.test("receipts are full with 262,144 displaced ids, until those expire", () => {
  const text = "x".repeat(20 * OLDER_IDS_MAX);
  const receipts = new Receipts({
    ...new Receipts().packed(),
    older: [[1, text]],
  });
  assert.equal(receipts.isFull, true);
  receipts.expire(2, 2);
  assert.equal(receipts.isFull, false);
});

testKinds(
  ["named", "keyed"],
  "an actor whose receipts are full refuses only new ids",
  async (cluster) => {
    const { actor } = await alone(cluster, till);
    const ask = asker(cluster, actor);
    assert.equal(await ask("pay", "a"), 5);
    using stack = new DisposableStack();
    const real = Object.getOwnPropertyDescriptor(Receipts.prototype, "isFull")!;
    stack.defer(() =>
      Object.defineProperty(Receipts.prototype, "isFull", real)
    );
    Object.defineProperty(Receipts.prototype, "isFull", { get: () => true });
    assert.deepEqual(
      [await ask("pay", "b"), await ask("pay", "a"), await ask("pay")],
      ["busy", 5, 10],
    );
  },
);
