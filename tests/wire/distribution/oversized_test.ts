import assert from "node:assert/strict";
import fc from "fast-check";
import {
  encodeActorMessages,
  framed,
  FrameReader,
  splitActorMessages,
} from "../../../src/wire/distribution/mod.ts";

Deno.test("a reader cuts large frames and keeps the others, however the stream is split", () => {
  fc.assert(
    fc.property(
      fc.array(fc.uint8Array({ maxLength: 40, size: "max" })),
      fc.integer({ min: 1, max: 90 }),
      (bodies, step) => {
        const stream = Uint8Array.from(
          bodies.flatMap((body) => [...framed(body, 4)]),
        );
        const reader = new FrameReader({
          prefixBytes: 4,
          bytesMax: 20,
          keptBytes: 8,
        });
        const read: unknown[] = [];
        for (let at = 0; at < stream.length; at += step) {
          reader.push(stream.subarray(at, at + step));
          for (let body; (body = reader.next());) {
            read.push([
              body.slice(),
              reader.cutFrom,
            ]);
          }
        }
        assert.deepEqual(
          read,
          bodies.map((body) =>
            body.length > 20 ? [body.slice(0, 8), body.length] : [body, 0]
          ),
        );
      },
    ),
  );
});

Deno.test("small messages in front of an oversized one are recovered", () => {
  const text = fc.string({ unit: fc.constantFrom(...'[]"\\,é\u2028\n') });
  fc.assert(
    fc.property(
      fc.array(fc.tuple(text, fc.array(text))),
      text,
      (small, part) => {
        const large = [1, 7, [`${part}]`.repeat(9_000)]];
        const frame = encodeActorMessages(
          JSON.stringify([...small, large]).slice(1, -1),
        );
        const { complete, rest } = splitActorMessages(frame.subarray(4, 8_192));
        assert.deepEqual(JSON.parse(complete), small);
        assert(rest.startsWith("[1,7,"));
      },
    ),
  );
});
