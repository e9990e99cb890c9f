import assert from "node:assert/strict";
import * as fc from "fast-check";
import { concat } from "../../src/wire/bytes.ts";
import { WebSocketReader } from "../../src/wire/websocket.ts";

const utf8 = new TextEncoder();

/** A frame as a client sends it. */
function frame(opcode: number, data: Uint8Array, isFinal = true): Uint8Array {
  const mask = Uint8Array.of(1, 2, 3, 4);
  const size = data.length < 126
    ? [data.length]
    : data.length < 65_536
    ? [126, data.length >> 8, data.length & 255]
    : [127, 0, 0, 0, 0, ...[24, 16, 8, 0].map((by) => data.length >> by & 255)];
  size[0]! |= 0x80;
  const masked = data.map((byte, at) => byte ^ mask[at % 4]!);
  const first = (isFinal ? 0x80 : 0) | opcode;
  return concat(Uint8Array.of(first, ...size), mask, masked);
}

Deno.test("texts arrive whole, however their bytes and frames are split", async () => {
  const text = fc.string({ maxLength: 300, unit: "grapheme" });
  const cuts = fc.array(fc.nat({ max: 400 }), { minLength: 1, maxLength: 9 });
  await fc.assert(
    fc.property(fc.array(text), cuts, cuts, (texts, cuts, frames) => {
      const stream = concat(...texts.flatMap((text) => {
        const bytes = utf8.encode(text);
        const middle = Math.min(frames[0]!, bytes.length);
        return [
          frame(1, bytes.slice(0, middle), false),
          frame(9, utf8.encode("?")),
          frame(0, bytes.slice(middle)),
        ];
      }));
      const reader = new WebSocketReader(10_000);
      const arrived: string[] = [];
      for (let at = 0, i = 0; at < stream.length; i++) {
        const end = at + 1 + cuts[i % cuts.length]!;
        arrived.push(...reader.push(stream.slice(at, end)).texts);
        at = end;
      }
      assert.deepEqual(arrived, texts);
    }),
  );
});

Deno.test("large messages arrive, and too large ones end the connection", () => {
  const large = "x".repeat(70_000);
  const bytes = frame(1, utf8.encode(large));
  assert.deepEqual(new WebSocketReader(70_000).push(bytes).texts, [large]);
  const { texts, isOver } = new WebSocketReader(69_999).push(bytes);
  assert.deepEqual([texts, isOver], [[], true]);
});

Deno.test("pings are answered, and a close is confirmed", () => {
  const reader = new WebSocketReader(100);
  const ping = reader.push(frame(9, utf8.encode("hi")));
  assert.deepEqual(ping.reply, Uint8Array.of(0x8a, 2, 104, 105));
  const close = reader.push(frame(8, Uint8Array.of(3, 232)));
  assert.deepEqual(close.reply, Uint8Array.of(0x88, 2, 3, 232));
  assert(close.isOver);
});

Deno.test("frames that break the protocol end the connection", () => {
  const unmasked = Uint8Array.of(0x81, 1, 65, 0, 0, 0, 0);
  const reserved = frame(1, utf8.encode("a"));
  reserved[0]! |= 0x40;
  const binary = frame(2, utf8.encode("a"));
  const broken = frame(1, Uint8Array.of(255));
  for (const bytes of [unmasked, reserved, binary, broken]) {
    assert(new WebSocketReader(100).push(bytes).isOver);
  }
});
