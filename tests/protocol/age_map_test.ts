import assert from "node:assert/strict";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { AgeMap } from "../../src/protocol/general/age_map.ts";

/** The size of the heap without garbage. */
function bytesInUse(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  return Deno.memoryUsage().heapUsed;
}

Deno.test("an age map finds the entry that was set first, whatever is set and deleted", async () => {
  const steps = fc.array(
    fc.tuple(fc.constantFrom("set", "delete", "delete oldest"), fc.nat(9)),
    { maxLength: 200 },
  );
  await fc.assert(fc.property(steps, (steps) => {
    const it = new AgeMap<number>();
    const model = new Map<string, number>();
    for (const [index, [step, number]] of steps.entries()) {
      const [first = ""] = model.keys();
      const key = step === "delete oldest" ? first : `${number}`;
      assert.equal(it.delete(key), model.delete(key));
      if (step === "set") {
        it.set(key, index);
        model.set(key, index);
      }
      const [oldest] = model;
      // Not after each step: an earlier result may be deleted.
      if (number % 2 === 0) assert.deepEqual(it.oldest(), oldest);
      assert.equal(it.size, model.size);
    }
  }));
});

/** Replaces each of `count` entries, oldest first. Returns how often that iterated a map from its start. */
function iterationsFor(count: number): number {
  const it = new AgeMap<number>();
  for (let i = 0; i < count; i++) it.set(`${i}`, i);
  const originals = Object.getOwnPropertyDescriptors(Map.prototype);
  let iterations = 0;
  for (const name of ["entries", "keys", "values", Symbol.iterator] as const) {
    const iterate = Map.prototype[name];
    Map.prototype[name] = function () {
      iterations++;
      return iterate.call(this);
    };
  }
  try {
    for (let i = 0; i < count; i++) {
      it.delete(it.oldest()![0]);
      it.set(`${count + i}`, i);
    }
  } finally {
    Object.defineProperties(Map.prototype, originals);
  }
  assert.equal(it.oldest()![0], `${count}`);
  return iterations;
}

Deno.test("an age map skips its deleted entries once, however many there are", () => {
  assert.deepEqual([10, 10_000].map(iterationsFor), [1, 1]);
});

Deno.test("an age map doesn't grow when its entries are replaced", () => {
  const it = new AgeMap<number>();
  for (let i = 0; i < 100; i++) it.set(`${i}`, i);
  it.oldest();
  const before = bytesInUse();
  for (let i = 0; i < 4_000_000; i++) it.set(`${i % 100}`, i);
  const grownMb = (bytesInUse() - before) / 1e6;
  // 180 MB, if an iterator stayed where it was.
  assert(grownMb < 90, `${grownMb} MB`);
  assert.equal(it.size, 100);
});
