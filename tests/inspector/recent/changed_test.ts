/**
 * What `changed` says of maps, sets and shifted lists. Their details use only the room that the other changes leave.
 *
 * @module
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { changedOf } from "../../../src/inspector/recent/changed.ts";
import { Secret } from "../../../src/wire/secret.ts";

const range = (length: number, from = 0): number[] =>
  Array.from({ length }, (_, at) => from + at);
const players = (length: number, scoreOf = (_at: number): unknown => 0) =>
  new Map(range(length).map((at) => [`player-${at}`, { score: scoreOf(at) }]));

function check(examples: readonly [unknown, unknown, string][]): void {
  for (const [before, after, text] of examples) {
    assert.equal(changedOf({ a: before }, { a: after }), text);
  }
}

Deno.test("the changed entries of a Map or a Set are named, unless both fit whole", () => {
  const all = players(12), ids = new Set(range(12));
  check([
    [all, players(12, (at) => at === 9 ? 250 : 0), "a.player-9.score: 0 → 250"],
    [all, new Map([...all].slice(1)), 'a.player-0: {"score":0} → none'],
    [
      all,
      new Map(all).set("x", new Secret("sesame") as never),
      "a.x: none → protected",
    ],
    [ids, new Set(ids).add(20), "a.20: none → true"],
    [new Set(["x", "y"]), new Set(["y", "x"]), 'a: ["x","y"] → ["y","x"]'],
    [new Set([1]), new Set([1, 2]), "a: [1] → [1,2]"],
    [all, new Map(all), "a: replaced"],
    [ids, new Set<unknown>(ids).add({}), "a: replaced"],
    [players(101), players(102), "a: replaced"],
  ]);
  assert.equal(changedOf(ids, new Set(ids).add(20)), "20: none → true");
});

Deno.test("a change that the comparisons of a Map don't reach is marked", () => {
  const before = players(100, (at) => [at]);
  const after = players(100, (at) => [at === 0 || at === 99 ? -1 : at]);
  check([[before, after, "a.player-0.score.0: 0 → -1, …"]]);
});

Deno.test("large maps don't use up the comparisons of later fields", () => {
  const contextOf = (size: number) => {
    const [a, b, c] = range(3).map(() => players(size));
    return { a, b, c, size };
  };
  assert.match(changedOf(contextOf(70), contextOf(71))!, /, size: 70 → 71$/);
});

Deno.test("a full line has no room for a detail", () => {
  const contextOf = (length: number) => {
    const text = `${length}`.repeat(27);
    return { ids: new Set(range(length)), a: text, b: text };
  };
  assert.match(
    changedOf(contextOf(20), contextOf(30))!,
    /^ids: replaced, a: .*, b: .*"$/,
  );
});

Deno.test("a shifted list names the items that came and went", () => {
  check([
    [range(50), range(49, 1), "a: removed [0] at 0"],
    [[1, 2, 3], [1, 8, 9, 2, 3], "a: added [8,9] at 1"],
    [range(50), range(50, 2), "a: added [50,51] at 48, removed [0,1] at 0"],
    [[3, 2, 1], [4, 3, 2], "a: added [4] at 0, removed [1] at 2"],
    [[0, 0, 0, 0], [0, 0, 0, 1], "a.3: 0 → 1"],
    [[1, 2], [2, 5], "a.0: 1 → 2, a.1: 2 → 5"],
    [[1, 2, 3], [4, 5, 6], "a.0: 1 → 4, a.1: 2 → 5, a.2: 3 → 6"],
    [[1, 2, 3], [4, 3], "a.0: 1 → 4, a.1: 2 → 3, a.2: 3 → none"],
    [
      [1, 2, 3],
      [2, 3, 4, 5],
      "a.0: 1 → 2, a.1: 2 → 3, a.2: 3 → 4, a.3: none → 5",
    ],
    [[1, 1], [1, 1, 1], "a.2: none → 1"],
  ]);
});

Deno.test("a few changes among equal items are named by index, and not as a shift", () => {
  const seats = (...taken: number[]) =>
    range(100).map((at) => taken.includes(at) ? 1 : 0);
  check([
    [seats(), seats(60, 70, 80), "a.60: 0 → 1, a.70: 0 → 1, a.80: 0 → 1"],
    [seats(0, 1, 2), seats(), "a.0: 1 → 0, a.1: 1 → 0, a.2: 1 → 0"],
    [range(4), range(4, 2), "a: added [4,5] at 2, removed [0,1] at 0"],
  ]);
});

Deno.test("no detail pushes another change off the line", async () => {
  const step = fc.tuple(fc.nat(3), fc.integer({ min: 10, max: 99 }), fc.nat(90))
    .map(([kind, length, chars]) => {
      const texts = range(length + 1).map((at) => `${at}${"x".repeat(chars)}`);
      const old = texts.slice(0, -1);
      return [
        [players(length), players(length, (at) => texts[at])],
        [new Set(old), new Set(old.slice(5))],
        [old, old.slice(3)],
        [old, texts.slice(1)],
      ][kind]!;
    });
  const steps = fc.array(step, { minLength: 1, maxLength: 12 });
  const property = fc.property(steps, (fields) => {
    const contextOf = (side: number) => ({
      ...Object.fromEntries(fields.map((it, at) => [`f${at}`, it[side]])),
      round: side,
    });
    const line = changedOf(contextOf(0), contextOf(1))!;
    assert.ok(line.length <= 256 && line.endsWith(", round: 0 → 1"), line);
    for (const at of fields.keys()) {
      assert.match(line, new RegExp(`f${at}[.:]`));
    }
    assert.doesNotMatch(line, /^f0: (replaced|shifted)/);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
