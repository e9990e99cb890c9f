import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  BatchWriter,
  countedId,
  decodeBatch,
  seriesOf,
  sessionOf,
} from "../../../src/wire/gossiperl/batch.ts";
import type { Frame, Trailer } from "../../../src/wire/gossiperl/frames.ts";
import {
  carrierOf,
  joinFrames,
  MessageCoder,
} from "../../../src/wire/gossiperl/message.ts";
import {
  frameBytes,
  readTrailer,
  TRAILER_BYTES,
  writeTrailer,
} from "../../../src/wire/gossiperl/trailer.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { ThriftWriter } from "../../../src/wire/thrift/writer.ts";
import { anyFrame } from "../../support/overlay_frames.ts";

const trailerOf = (frames: Frame[], session = -7): Trailer => ({
  session,
  clientPort: 6667,
  revision: 3,
  wantsLists: true,
  frames,
});
const anyTrailer = fc.array(anyFrame(fc.integer()), { maxLength: 5 }).map((
  frames,
) => trailerOf(frames));

function encode(trailer: Trailer) {
  const writer = new ThriftWriter();
  writeTrailer(writer, trailer);
  return writer.finish();
}

/** Gives changed bytes their right length and checksum, as a sender with the key could. */
function resealed(bytes: Uint8Array) {
  const view = new DataView(bytes.buffer);
  const content = bytes.subarray(10);
  view.setUint32(2, content.length);
  view.setInt32(
    6,
    content.reduce(
      (hash, byte) => Math.imul(hash ^ byte, 0x01000193),
      0x811c9dc5,
    ),
  );
  return bytes;
}

Deno.test("a trailer has the predicted size, and is read back before any padding", async () => {
  await fc.assert(
    fc.property(anyTrailer, fc.uint8Array(), (trailer, padding) => {
      const bytes = encode(trailer);
      assert.equal(
        bytes.length,
        trailer.frames.reduce(
          (sum, frame) => sum + frameBytes(frame),
          TRAILER_BYTES,
        ),
      );
      assert.deepEqual(
        readTrailer(Uint8Array.from([9, ...bytes, ...padding]), 1),
        structuredClone(trailer),
      );
    }),
  );
});

Deno.test("a trailer with a changed byte, or a truncated one, counts as padding", async () => {
  await fc.assert(
    fc.property(
      anyTrailer,
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      (trailer, at, bits) => {
        const bytes = encode(trailer);
        assert.equal(
          readTrailer(bytes.subarray(0, at % bytes.length), 0),
          undefined,
        );
        bytes[at % bytes.length]! ^= bits;
        assert.equal(readTrailer(bytes, 0), undefined);
      },
    ),
  );
});

Deno.test("forged frames never throw, and decode to no more than their bytes", async () => {
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), {
    minLength: 1,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(anyTrailer, changes, (trailer, changed) => {
      const bytes = encode(trailer);
      for (const [at, byte] of changed) {
        bytes[10 + at % (bytes.length - 10)] = byte;
      }
      const read = readTrailer(resealed(bytes), 0);
      if (!read) return;
      assert(encode(read).length <= bytes.length);
      for (const frame of read.frames) {
        if (frame.kind !== "data" || !frame.segment) continue;
        const { offset, body, batchBytes } = frame.segment;
        assert(offset + body.length <= batchBytes && batchBytes < 1_100_000);
        assert(decodeBatch(body, true).length <= 32);
      }
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("a frame of an unknown kind is skipped", () => {
  const bytes = encode(
    trailerOf([{ kind: "ping", to: 1 }, { kind: "pong", to: 2 }]),
  );
  bytes[TRAILER_BYTES] = 99;
  assert.deepEqual(readTrailer(resealed(bytes), 0)?.frames, [{
    kind: "pong",
    to: 2,
  }]);
});

Deno.test("only frames with the same secret and session are joined", () => {
  const coder = new MessageCoder();
  const incoming = (secret: string, session: number) => {
    const trailer = trailerOf([{ kind: "ping", to: 1 }], session);
    const bytes = carrierOf("a", new Secret(secret));
    const decoded = coder.decode(
      coder.encode({ type: "frames", bytes, trailer }, () => 3),
    );
    assert(decoded.ok);
    return decoded.value;
  };
  const first = incoming("s", 1);
  assert(joinFrames(first, incoming("s", 1)));
  assert(!joinFrames(first, incoming("s", 2)));
  assert(!joinFrames(first, incoming("t", 1)));
  assert.equal(first.trailer?.frames.length, 2);
});

Deno.test("a batch keeps ids and types, and a counted id is a UUID that names its session", () => {
  const series = seriesOf("0123abcd-0000-4567-89ab-0123456789ab", -2);
  const counted = (payloadType: string, count: number) => ({
    payloadType,
    series,
    count,
    id: countedId(series, count),
  });
  const plain = {
    payloadType: "a",
    id: "x",
    series: undefined,
    count: undefined,
  };
  const events = [counted("a", 1), counted("a", 2), plain, counted("é", 70_000)]
    .map((event, n) => ({
      ...event,
      payload: new Uint8Array(n),
      needsRelay: n === 1,
    }));
  const writer = new BatchWriter();
  for (const event of events) writer.add(event);
  const bytes = writer.finish();
  assert.deepEqual(decodeBatch(bytes), events);
  assert.deepEqual(decodeBatch(bytes.subarray(0, -1)), events.slice(0, 3));
  assert.equal(events[3]!.id, "00011170-726b-8567-89ab-0123fffffffe");
  assert.deepEqual(events.map(({ id }) => sessionOf(id)), [
    -2,
    -2,
    undefined,
    -2,
  ]);
});
