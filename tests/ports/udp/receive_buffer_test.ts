import assert from "node:assert/strict";
import {
  fastRoundMsMax,
  largeForMs,
  ReceiveBuffer,
  roundOf,
  slowRoundMsMin,
  smallRoomBytes,
} from "../../../src/ports/udp/receive_buffer.ts";

const full = 16_384;

/** Records datagrams at a constant rate. Returns the last change of the array size. */
function started(bytesMax = full) {
  const room = new ReceiveBuffer(bytesMax);
  let nowMs = 1_000;
  function round(roundMs: number, bytes = 200): number | undefined {
    let changed: number | undefined;
    for (let i = 0; i < roundOf; i++) {
      nowMs += roundMs / roundOf;
      changed = room.received(bytes, () => nowMs) ?? changed;
    }
    return changed;
  }
  return {
    room,
    round,
    one: (bytes: number) => room.received(bytes, () => nowMs),
    pass: (ms: number) => void (nowMs += ms),
  };
}

Deno.test("small datagrams at a high rate get small arrays from their second round on", () => {
  const { round } = started();
  assert.equal(round(fastRoundMsMax / 2), undefined);
  assert.equal(round(fastRoundMsMax / 2), smallRoomBytes);
  assert.equal(round(fastRoundMsMax / 2), undefined);
});

Deno.test("at a low rate, arrays are large again", () => {
  const { round } = started();
  round(1);
  round(1);
  assert.equal(round((fastRoundMsMax + slowRoundMsMin) / 2), undefined);
  assert.equal(round(slowRoundMsMin * 2), full);
});

Deno.test("a datagram that fills a small array makes arrays large for a while", () => {
  const { round, one, pass } = started();
  round(1);
  round(1);
  assert.equal(one(smallRoomBytes), full);
  assert.equal(round(1), undefined);
  pass(largeForMs);
  // The pause counts for the round in which it was.
  round(1);
  assert.equal(round(1), smallRoomBytes);
});

Deno.test("arrays never exceed the largest accepted datagram", () => {
  const { round } = started(1_024);
  assert.equal(round(1), undefined);
  assert.equal(round(1), undefined);
});

Deno.test("only a datagram that fills a small array counts as truncated, and a pause ends small arrays", () => {
  const { room, round, one, pass } = started();
  assert(!room.isTruncated(smallRoomBytes));
  round(1);
  round(1);
  assert(room.isTruncated(smallRoomBytes));
  assert(!room.isTruncated(smallRoomBytes - 1));
  pass(1_000);
  assert.equal(one(200), full);
  one(200);
  assert(!room.isTruncated(smallRoomBytes));
});
