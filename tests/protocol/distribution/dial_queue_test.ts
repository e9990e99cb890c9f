import assert from "node:assert/strict";
import * as fc from "fast-check";
import { DialQueue } from "../../../src/protocol/distribution/dial_queue.ts";

const nobody = () => false;

Deno.test("dial queue: introducers are served in turn, however many names each has", async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 50 }), {
    minLength: 1,
    maxLength: 8,
  });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 1, max: 5 }), (sizes, dialsMax) => {
      const queue = new DialQueue({
        dialsMax,
        dialsPerIntroducerMax: dialsMax,
      });
      const left = sizes.map((size, by) => {
        for (let i = 0; i < size; i++) queue.add(`${by} ${i}`, `${by}`);
        return size;
      });
      const served = sizes.map(() => 0);
      for (let taken; (taken = queue.take(0, nobody)).length > 0;) {
        for (const node of taken) {
          const by = Number(node.split(" ")[0]);
          served[by]!++;
          left[by]!--;
          queue.ended(`${by}`, true);
        }
        const waiting = served.filter((_, by) => left[by]! > 0);
        const [least, most] = [Math.min(...waiting), Math.max(...served)];
        assert.ok(waiting.length === 0 || most - least <= 1, `${served}`);
      }
      assert.deepEqual(served, sizes);
      queue.tidy(0);
      assert.equal(queue.size, 0);
    }),
  );
});

Deno.test("dial queue: an introducer is limited in concurrent attempts, and in attempts per second", () => {
  const queue = new DialQueue({
    dialsMax: 10,
    dialsPerIntroducerMax: 2,
    ratePerIntroducer: { burst: 3, perSecond: 1 },
  });
  for (let i = 0; i < 10; i++) queue.add(`a${i}`, "a");
  assert.deepEqual(queue.take(0, nobody), ["a0", "a1"]);
  queue.ended("a", false);
  queue.ended("a", false);
  assert.deepEqual(queue.take(0, nobody), ["a2"]);
  queue.ended("a", false);
  assert.deepEqual(queue.take(999, nobody), []);
  assert.deepEqual(queue.take(1_000, nobody), ["a3"]);
  queue.ended("a", true);
  assert.deepEqual(queue.take(1_000, nobody), ["a4"], "a3 is connected");
});

Deno.test("dial queue: senders without waiting names are forgotten", () => {
  const queue = new DialQueue({ dialsMax: 1, dialsPerIntroducerMax: 1 });
  for (let i = 0; i < 100; i++) {
    queue.add("x", `${i}`);
    queue.remove("x", `${i}`);
  }
  assert.equal(queue.size, 0);
});
