import assert from "node:assert/strict";
import * as fc from "fast-check";
import { innermostChanges } from "../../../src/inspector/page/actor/changes.ts";
import { contextAt } from "../../../src/inspector/page/actor/context_at.ts";
import { changeText } from "../../../src/inspector/page/actor/json_text.ts";
import { changesBetween } from "../../../src/inspector/watch/changes.ts";
import type { Change } from "../../../src/inspector/watch/frame.ts";
import { jsonOf } from "../../../src/inspector/watch/json_value.ts";

/** As the list of events shows them. */
const textsOf = (changes: readonly Change[]) =>
  innermostChanges(changes).map(({ path, before, after }) =>
    [
      path.join("."),
      ...[before, after].map((it) => it === undefined ? "-" : changeText(it)),
    ].join(" ")
  );

const shown = (before: unknown, after: unknown) =>
  textsOf(changesBetween({ it: before }, { it: after }));

const ann = { name: "ann", x: 1 }, bob = { name: "bob", x: 2 };

Deno.test("a change within a list, a record, a map or a set names the entry", () => {
  assert.deepEqual(shown([ann, bob], [ann, { ...bob, x: 3 }]), ["it.1.x 2 3"]);
  assert.deepEqual(shown([ann, bob], [bob]), ['it.0 {name: "ann", x: 1} -']);
  assert.deepEqual(shown([ann], [bob, ann]), ['it.0 - {name: "bob", x: 2}']);
  assert.deepEqual(shown([1, 2, 3, 4], [2, 3, 4, 5]), ["it.0 1 -", "it.3 - 5"]);
  assert.deepEqual(shown([0, 0, 1, 0], [2, 0, 1, 2]), ["it.0 0 2", "it.3 0 2"]);
  assert.deepEqual(
    shown(new Map([[7, ann]]), new Map([[7, { ...ann, x: 0 }]])),
    ["it.[7].x 1 0"],
  );
  assert.deepEqual(shown(new Set(["a", "b"]), new Set(["b"])), ['it.0 "a" -']);
  assert.deepEqual(shown([[[[[1]]]]], [[[[[2]]]]]), ["it.0.0.0.0.0 1 2"]);
  const deep = (n: number) => [[[[[[[[[{ n }]]]]]]]]];
  assert.deepEqual(shown(deep(1), deep(2)), [`it${".0".repeat(9)}.n 1 2`]);
  const ring = (n: number) => {
    const all: unknown[] = [];
    all.push(all, n);
    return all;
  };
  assert(shown(ring(1), ring(2)).includes("it.1 1 2"));
  assert.deepEqual(shown([ann], structuredClone([ann])), []);
  assert.deepEqual(shown([], [{ ...ann, id: "0123456789" }]), [
    'it.0 - {name: "ann", x: 1, …}',
  ]);
  assert.deepEqual(shown(null, [1, 2]), ["it null [1, 2]"]);
  assert.deepEqual(shown(null, [ann]), ["it null 1 entry"]);
  assert.deepEqual(shown(1n, 2n), ["it 1n 2n"]);
});

Deno.test("a change is found among thousands of entries, and many changes become one", () => {
  const notes = Array.from({ length: 5_000 }, (_, x) => ({ x }));
  const moved = notes.with(4_000, { x: -1 });
  for (
    const kind of [(list: object[]) => list, (list: object[]) => ({ ...list })]
  ) {
    assert.deepEqual(shown(kind(notes), kind(moved)), ["it.4000.x 4000 -1"]);
  }
  const numbers = Array.from({ length: 30 }, (_, n) => n);
  const changes = changesBetween(
    { numbers },
    { numbers: numbers.toReversed() },
  );
  assert.deepEqual(changes.map(({ path }) => path), [["numbers"]]);
  assert.equal(textsOf(changes)[0], "numbers.0 0 29");
});

Deno.test("the page takes apart the whole lists that earlier releases have recorded", () => {
  const whole = {
    path: ["players"],
    before: [ann, bob],
    after: [{ ...ann }, { ...bob, x: 5 }],
  };
  assert.deepEqual(textsOf([whole]), ["players.1.x 2 5"]);
});

Deno.test("changes lead from each context to the next, and back", async () => {
  const entry = fc.constantFrom<unknown>(
    1,
    2,
    3,
    null,
    undefined,
    ann,
    bob,
    [1],
    [ann, 2],
  );
  const list = fc.array(entry, { maxLength: 4 });
  const key = fc.constantFrom("a", "b", "c");
  const context = fc.record(
    {
      list,
      set: fc.uniqueArray(fc.nat(5), { maxLength: 3 }).map((all) =>
        new Set(all)
      ),
      map: fc.array(fc.tuple(key, fc.nat(2))).map((all) => new Map(all)),
    },
    { noNullPrototype: true },
  );
  await fc.assert(
    fc.property(context, context, (before, after) => {
      const changes = changesBetween(before, after);
      fc.pre(changes.length < 20);
      const steps = [{
        number: 1,
        atMs: 1,
        type: "",
        to: "",
        changes,
      }];
      const [first, last] = [jsonOf(before), jsonOf(after)];
      assert.deepEqual(contextAt({ atMs: 0, context: first }, steps, 1), last);
      assert.deepEqual(contextAt({ atMs: 1, context: last }, steps, 0), first);
    }),
    { numRuns: 500 },
  );
});

Deno.test("a node sends only the changed entry, unless the value is too large or has objects as keys", () => {
  const paths = (before: unknown, after: unknown) =>
    changesBetween({ it: before }, { it: after })
      .map(({ path }) => path.join("."));
  assert.deepEqual(paths(new Map([[7, 1]]), new Map([[7, 2]])), ["it.[7]"]);
  assert.deepEqual(paths(new Set([1, 2]), new Set([1, 3])), ["it.1"]);
  assert.deepEqual(paths(new Map([[ann, 1]]), new Map([[ann, 2]])), ["it"]);
  for (const [length, path] of [[10_000, "it.0"], [10_001, "it"]] as const) {
    const list = Array(length).fill(0), changed = list.with(0, 1);
    assert.deepEqual(paths(list, changed), [path]);
    assert.deepEqual(paths({ ...list }, { ...changed }), [path]);
  }
});
