import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  WRITE_GATHERED_BYTES,
  WriteQueue,
} from "../../../src/ports/tcp/write_queue.ts";
import { pattern } from "./recording.ts";

Deno.test("small writes are combined, up to the limit", () => {
  const queue = new WriteQueue();
  for (let i = 0; i < 1_000; i++) queue.push(new Uint8Array(100));
  const sizes: number[] = [];
  for (let next = queue.take(); next; next = queue.take()) {
    sizes.push(next.length);
  }
  assert.deepEqual(sizes, [65_500, 34_500]);
  assert(sizes[0]! <= WRITE_GATHERED_BYTES);
});

Deno.test("a large write is neither copied nor delayed by later ones", () => {
  const queue = new WriteQueue();
  const large = new Uint8Array(20_000_000);
  queue.push(large);
  queue.push(new Uint8Array(10));
  for (let at = 0; at < large.length;) {
    const portion = queue.take()!;
    assert.equal(portion.buffer, large.buffer);
    assert.equal(portion.byteOffset, at);
    at += portion.length;
  }
  assert.equal(queue.bytes, 10);
});

Deno.test("a single write is returned unchanged", () => {
  const queue = new WriteQueue();
  const lone = new Uint8Array(100);
  queue.push(lone);
  assert.equal(queue.take(), lone);
  assert.equal(queue.take(), undefined);
});

Deno.test("chunks stay in order and are counted, however pushes and takes alternate", async () => {
  const size = fc.oneof(
    fc.integer({ min: 1, max: 200 }),
    fc.integer({ min: 16_000, max: 17_000 }),
    fc.integer({ min: 1, max: 1_200_000 }),
  );
  const step = fc.oneof(size, fc.constant("take" as const));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const all = pattern(80_000);
      const queue = new WriteQueue();
      let pushed = 0;
      let taken = 0;
      const take = () => {
        const portion = queue.take();
        if (!portion) return false;
        assert(portion.length > 0);
        const wanted = Uint8Array.from(
          { length: Math.min(3, portion.length) },
          (_, i) => all[(taken + i) % all.length]!,
        );
        assert.deepEqual(new Uint8Array(portion.slice(0, 3)), wanted);
        taken += portion.length;
        return true;
      };
      for (const next of steps) {
        if (next === "take") take();
        else {
          const bytes = new Uint8Array(next);
          for (let i = 0; i < next; i++) {
            bytes[i] = all[(pushed + i) % all.length]!;
          }
          queue.push(bytes);
          pushed += next;
        }
        assert.equal(queue.bytes, pushed - taken);
      }
      while (take());
      assert.equal(taken, pushed);
    }),
    { numRuns: 40 },
  );
});
