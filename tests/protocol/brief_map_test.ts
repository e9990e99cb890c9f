import assert from "node:assert/strict";
import * as fc from "fast-check";
import { BriefMap, BriefSet } from "../../src/protocol/general/brief_map.ts";

Deno.test("a brief map has what a Map has, in the same order, whatever is set and deleted", async () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(7)), {
    maxLength: 1_000,
    size: "max",
  });
  await fc.assert(fc.property(steps, (steps) => {
    const it = new BriefMap<number, number>(), model = new Map();
    for (const [index, [isSet, key]] of steps.entries()) {
      if (isSet) {
        it.set(key, index);
        model.set(key, index);
      } else assert.equal(it.delete(key), model.delete(key));
      assert.deepEqual(
        [it.size, it.has(0), it.get(0), [...it.entries()]],
        [model.size, model.has(0), model.get(0), [...model]],
      );
    }
    assert.deepEqual([...it.keys()], [...model.keys()]);
    assert.deepEqual([...it.values()], [...model.values()]);
  }));
});

Deno.test("a loop that deletes each entry of a brief set meets all of them", () => {
  for (const length of [0, 1, 2, 500]) {
    const all = Array.from({ length }, (_, n) => n), set = new BriefSet();
    for (const n of all) set.add(n);
    const met = [...set.values().filter((n) => set.delete(n))];
    assert.deepEqual([met, set.size], [all, 0]);
  }
});
