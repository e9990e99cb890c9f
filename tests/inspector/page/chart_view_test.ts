import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  headPath,
  linePath,
} from "../../../src/inspector/page/chart/course.ts";
import type { Box, Point } from "../../../src/inspector/page/chart/drawing.ts";
import {
  areaOf,
  fitted,
  following,
  isCalm,
  keptInView,
  moved,
  pinched,
  revealing,
  type Size,
  type View,
  zoomed,
} from "../../../src/inspector/page/chart/view.ts";

const pane = { width: 700, height: 450 };
const number = (min: number, max: number) =>
  fc.double({ min, max, noNaN: true });
const point = fc.record({ x: number(-900, 900), y: number(-900, 900) });
const view = fc.record({
  x: number(-900, 900),
  y: number(-900, 900),
  scale: number(0.1, 3),
});
const size = fc.record({ width: number(1, 5_000), height: number(1, 5_000) });
const seen = (at: Point, { x, y, scale }: View) => ({
  x: x + at.x * scale,
  y: y + at.y * scale,
});
const isNear = (a: number, b: number) => Math.abs(a - b) < 1e-6;

/** Whether a box is in the pane. */
const isVisible = (
  { x, y, width, height }: Box,
  view: View,
  size: Size = pane,
) => {
  const start = seen({ x, y }, view);
  const end = seen({ x: x + width, y: y + height }, view);
  return start.x >= -1e-6 && start.y >= -1e-6 &&
    end.x <= size.width + 1e-6 && end.y <= size.height + 1e-6;
};

Deno.test("a fitted drawing is completely visible, and not larger than 120%", async () => {
  await fc.assert(fc.property(size, (drawing) => {
    const view = fitted(drawing, pane);
    assert(isVisible({ x: 0, y: 0, ...drawing }, view));
    assert(view.scale <= 1.2);
  }));
});

Deno.test("what is under the pointer stays there while it zooms", async () => {
  await fc.assert(
    fc.property(view, point, number(0.5, 2), (view, at, factor) => {
      const to = zoomed(view, factor, at);
      const under = {
        x: (at.x - view.x) / view.scale,
        y: (at.y - view.y) / view.scale,
      };
      const after = seen(under, to);
      assert(isNear(after.x, at.x) && isNear(after.y, at.y));
    }),
  );
});

Deno.test("zooming ends somewhere, in both directions", () => {
  const at = { x: 0, y: 0 };
  const start = fitted(pane, pane);
  assert.equal(zoomed(start, 1e9, at).scale, 4);
  assert.equal(zoomed(start, 1e-9, at).scale, 0.05);
});

Deno.test("what was between two fingers still is when they moved apart", () => {
  const start: View = { x: 0, y: 0, scale: 1 };
  const to = pinched(
    start,
    [{ x: 100, y: 100 }, { x: 200, y: 100 }],
    [{ x: 100, y: 300 }, { x: 300, y: 300 }],
  );
  assert.equal(to.scale, 2);
  assert.deepEqual(seen({ x: 150, y: 100 }, to), { x: 200, y: 300 });
});

Deno.test("a box is revealed by the smallest move, and one that is visible by none", () => {
  const start: View = { x: 0, y: 0, scale: 1 };
  const box = { x: 100, y: 100, width: 80, height: 40 };
  assert.deepEqual(revealing(start, box, pane), start);
  const below = revealing(start, { ...box, y: 500 }, pane);
  assert.deepEqual([below.x, below.y + 540], [0, pane.height - 16]);
  assert.equal(revealing(start, { ...box, x: -300 }, pane).x, 324);
  const large = revealing(start, { ...box, width: 2_000, x: 50 }, pane);
  assert.equal(large.x, -26, "shows the start of what is too large");
});

Deno.test("a drawing cannot be moved out of sight", async () => {
  await fc.assert(fc.property(view, size, (view, drawing) => {
    const { x, y, scale } = keptInView(
      moved(view, { x: 9e4, y: -9e4 }),
      drawing,
      pane,
    );
    const isSeen = x < pane.width && y < pane.height &&
      x + drawing.width * scale > 0 && y + drawing.height * scale > 0;
    assert(isSeen);
  }));
});

Deno.test("the view follows: everything if it is readable, else the part around the active states, else these", () => {
  const large = { width: 3_000, height: 3_000 };
  const active = [{ x: 900, y: 900, width: 100, height: 40 }];
  const small = { width: 600, height: 300 };
  assert.deepEqual(following(small, pane, active, []), fitted(small, pane));
  const part = { x: 700, y: 800, width: 800, height: 400 };
  const near = following(large, pane, active, [
    { ...part, width: 2_000 },
    part,
  ]);
  assert(isVisible(part, near) && near.scale >= 0.75);
  const alone = following(large, pane, active, []);
  assert(isVisible(active[0]!, alone));
  assert.equal(alone.scale, 0.85);
  const high = { width: pane.width, height: 3_000 };
  const leaf = [{ x: 0, y: 900, width: 100, height: 40 }];
  const row = { ...leaf[0]!, width: high.width };
  assert(isVisible(row, following(high, pane, leaf, leaf)), "its full width");
  const tall = { width: 300, height: pane.height * 1.25 };
  assert.deepEqual(following(tall, pane, leaf, leaf), fitted(tall, pane));
});

Deno.test("all active states are visible after following, wherever they are", async () => {
  const box = fc.record({
    x: number(0, 2_900),
    y: number(0, 2_900),
    width: number(72, 100),
    height: number(34, 100),
  });
  await fc.assert(fc.property(
    fc.array(box, { minLength: 1, maxLength: 4 }),
    (active) => {
      const view = following({ width: 3_000, height: 3_000 }, pane, active, []);
      for (const one of active) assert(isVisible(one, view));
    },
  ));
});

Deno.test("the view stays while active states are in its middle and readable", () => {
  const view = { x: 0, y: 0, scale: 1 };
  const at = (x: number) => [{ x, y: 200, width: 80, height: 40 }];
  assert(isCalm(view, at(300), pane));
  assert(!isCalm(view, at(650), pane));
  assert(!isCalm({ ...view, scale: 0.5 }, at(600), pane));
  assert.deepEqual(areaOf([...at(0), ...at(300)]), {
    x: 0,
    y: 200,
    width: 380,
    height: 40,
  });
});

Deno.test("an arrow begins where it starts, turns in curves and ends in a head", () => {
  const points = [{ x: 0, y: 0 }, { x: 40, y: 0 }, { x: 40, y: 60 }];
  assert.equal(linePath(points), "M0,0L31,0Q40,0 40,9L40,53.5");
  assert.equal(headPath(points), "M40,60L44,51.5L40,53.5L36,51.5Z");
});

Deno.test("a course may be short, or stand still", () => {
  const still = [{ x: 5, y: 5 }, { x: 5, y: 5 }];
  for (const path of [linePath(still), headPath(still)]) {
    assert(!/NaN|Infinity/.test(path), path);
  }
});
