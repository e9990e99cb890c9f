import assert from "node:assert/strict";
import * as fc from "fast-check";
import { framed, FrameReader } from "../../../src/wire/distribution/mod.ts";

Deno.test("a reader cuts large frames and keeps the others, however the stream is split", async () => {
  await fc.assert(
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
