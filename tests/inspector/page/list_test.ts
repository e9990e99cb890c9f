import assert from "node:assert/strict";
import * as fc from "fast-check";
import { sharesOf } from "../../../src/inspector/page/list/shares.ts";
import { scrollTo, windowOf } from "../../../src/inspector/page/list/window.ts";

Deno.test("every row that can be seen is drawn, and not many more", async () => {
  const size = fc.integer({ min: 1, max: 2_000 });
  await fc.assert(fc.property(
    fc.nat({ max: 100_000 }),
    fc.integer({ min: 10, max: 60 }),
    size,
    fc.integer({ min: -500, max: 8_000_000 }),
    (count, rowPx, viewPx, wantedPx) => {
      const scrollPx = Math.min(
        wantedPx,
        Math.max(0, count * rowPx - viewPx),
      );
      const { first, end } = windowOf(count, rowPx, viewPx, scrollPx);
      assert(0 <= first && first <= end && end <= count);
      assert(end - first <= viewPx / rowPx + 18);
      const seenFrom = Math.floor(Math.max(0, scrollPx) / rowPx);
      const seenTo = Math.ceil((Math.max(0, scrollPx) + viewPx) / rowPx);
      assert(first <= seenFrom);
      assert(end >= Math.min(seenTo, count));
    },
  ));
});

Deno.test("a row is brought into view, and what is in view does not move", () => {
  assert.equal(scrollTo(0, 20, 100, 50), 0, "above: to its top");
  assert.equal(scrollTo(9, 20, 100, 50), 100, "below: to its bottom");
  assert.equal(scrollTo(4, 20, 100, 50), 50, "in view");
  assert.equal(scrollTo(50, 20, 100, 50), 960, "far below: to the middle");
  assert.equal(scrollTo(1, 20, 100, 500), 0, "far above, near the beginning");
});

Deno.test("a row far away is brought to the middle without cutting another in half", () => {
  assert.equal(scrollTo(50, 20, 80, 0), 980);
  assert.equal(scrollTo(50, 20, 20, 0), 1_000);
});

Deno.test("lists share a column in whole rows: none is empty or too long, and no row is left over", async () => {
  const claim = fc.record({
    rows: fc.nat({ max: 60 }),
    weight: fc.integer({ min: 1, max: 3 }),
  });
  const sum = (all: readonly number[]) => all.reduce((a, b) => a + b, 0);
  await fc.assert(fc.property(
    fc.integer({ min: -3, max: 80 }),
    fc.array(claim, { maxLength: 5 }),
    (total, claims) => {
      const shares = sharesOf(total, claims);
      const rows = claims.map(({ rows }) => rows);
      const least = rows.map((count) => Math.min(1, count));
      shares.forEach((share, at) =>
        assert(least[at]! <= share && share <= rows[at]!)
      );
      assert.equal(
        sum(shares),
        Math.max(sum(least), Math.min(total, sum(rows))),
      );
    },
  ));
  const long = (weight: number) => ({ rows: 100, weight });
  assert.deepEqual(sharesOf(12, [long(1), { rows: 2, weight: 1 }, long(3)]), [
    3,
    2,
    7,
  ]);
});
