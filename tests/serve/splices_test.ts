import assert from "node:assert/strict";
import { shared } from "../../src/client/shared_parts.ts";
import { diff, isObject, patched } from "../../src/wire/patch.ts";
import { scenario } from "../support/sim_scenario.ts";
import { numbers } from "./room.ts";
import { type Random, randomOf, text } from "./trial/values.ts";

/** Returns the patch, and checks what holds for each. */
function patchOf(before: unknown, after: unknown): string {
  const patch = diff(before, after, { splicesStrings: true }) ?? "";
  const whole = text(after);
  assert.equal(
    text(patch ? patched(before, JSON.parse(patch)) : before),
    whole,
  );
  assert.ok(patch.length <= 1.1 * whole.length + 51, "It is too long");
  assert.ok(patch.length >= whole.length - text(before).length);
  return patch;
}

/** Replaces up to `size` items in each of some places. */
function spliced<Item>(
  items: readonly Item[],
  places: number,
  size: number,
  random: Random,
  item: () => Item,
): readonly Item[] {
  return numbers(places).reduce(
    (all) =>
      all.toSpliced(
        random(all.length + 1),
        random(size + 1),
        ...numbers(random(size + 1)).map(item),
      ),
    items,
  );
}

scenario("a patch of a string is right, and cuts no surrogate pair", (seed) => {
  const random = randomOf(seed);
  // These pairs share their first half, or their second.
  const pairs = ["\u{1f600}", "\u{1f601}", "\u{1fa00}"];
  const alphabets = [
    pairs,
    [...pairs, ...'a"\n\\é'],
    [..."aaaab"],
    ["\ud83d", "\ude00", "a"],
  ];
  for (let n = 0; n < 1_000; n++) {
    const alphabet = alphabets[n % 4]!,
      letter = () => alphabet[random(alphabet.length)]!;
    const letters = numbers(random(400)).map(letter);
    const after = spliced(letters, random(6), 4 ** random(4), random, letter)
      .join("");
    const patch = patchOf(letters.join(""), after);
    if (after.isWellFormed()) assert.doesNotMatch(patch, /\\ud[89a-f]/);
  }
});

scenario(
  "edits in many places of a long text cost what they have changed",
  (seed) => {
    const random = randomOf(seed),
      word = () => `${random(3_000).toString(36)} `;
    const words = numbers(25_000).map(word), before = words.join("");
    for (let places = 1; places <= 30; places++) {
      const after = spliced(words, places, 1, random, word).join("");
      assert.ok(patchOf(before, after).length <= 40 * places);
    }
    const cut = before.slice(0, 1_000) + before.slice(60_000) + "!";
    assert.ok(patchOf(before, cut).length < 40);
    assert.ok(patchOf(cut, before).length < 59_040);
  },
);

Deno.test("a string is spliced wherever it stands, but only for a receiver that understands that", () => {
  const old = "word ".repeat(2_000),
    typed = `${old.slice(0, 999)}x${old.slice(999)}`;
  const splice = '[3,999,0,"x"]';
  for (
    const [before, after, patch] of [
      [{ n: 1, a: old }, { n: 2, a: typed }, `{"n":2,"a":${splice}}`],
      [[1, old], [1, typed], `{"1":${splice}}`],
      [[old], [typed, ""], `[0,{"0":${splice}},""]`],
    ]
  ) {
    assert.equal(patchOf(before, after), patch);
    assert.ok(diff(before, after)!.includes(typed));
  }
});

scenario(
  "a patch of a list is right, and never much longer than the list",
  (seed) => {
    const random = randomOf(seed);
    const kinds: (() => unknown)[] = [
      () => random(2),
      () => random(9_000),
      () => ({ id: random(50), x: random(3) }),
      () => [null, [random(2)], {}, "ab".repeat(random(40))][random(4)],
    ];
    for (let n = 0; n < 600; n++) {
      const item = kinds[n % 4]!, before = numbers(random(150)).map(item);
      patchOf(before, spliced(before, random(6), 4 ** random(3), random, item));
      patchOf(before, before.map(item));
      patchOf({ ...before }, { ...before.slice(100) });
    }
  },
);

scenario(
  "a list that slides costs its new items, however often values repeat",
  (seed) => {
    const random = randomOf(seed);
    const kinds: (() => unknown)[] = [
      () => random(4_000),
      () => random(4),
      () => ["up", "down", "slow", null][random(4)],
      () => ({ y: random(4) }),
      () => [random(99), random(99)],
    ];
    for (const item of kinds) {
      for (const count of [1, 3, 40]) {
        const list = numbers(2_000).map(item), added = numbers(count).map(item);
        const slid = [...list.slice(count), ...added];
        for (const patch of [patchOf(list, slid), patchOf(slid, list)]) {
          assert.ok(
            patch.length < 80 + 3 * text(added).length,
            patch.slice(0, 300),
          );
        }
      }
    }
  },
);

Deno.test("an item that has both moved and changed is compared with the one that had its id", () => {
  const ranked = (ids: number[]) =>
    ids.map((id, rank) => ({ id, rank, title: `Title ${id}` }));
  for (const ids of [[7, 1, 2, 3], [7, 1, 2]]) {
    assert.deepEqual(
      patchOf(ranked([1, 2, 3]), ranked(ids)).match(/Title \d/g),
      ["Title 7"],
    );
  }
});

Deno.test("an unchanged part keeps its identity where the whole value is shorter than a patch", () => {
  const gone = Object.fromEntries(numbers(50).map((n) => [`key${n}`, n]));
  const before = { doc: { kept: { a: 1 }, ...gone } };
  const patch = JSON.parse(patchOf(before, { doc: { kept: { a: 1 } } }));
  assert.notEqual(patched(before, patch).doc.kept, before.doc.kept);
  assert.equal(patched(before, patch, shared).doc.kept, before.doc.kept);
  const odd = patched({}, JSON.parse('{"__proto__":[{}]}'), shared);
  assert.notEqual(Object.values(odd)[0], Object.prototype);
});

scenario(
  "unchanged parts keep their identity, with and without spliced strings",
  (seed) => {
    const random = randomOf(seed), kept = { a: 1 };
    for (let n = 0; n < 200; n++) {
      const list = numbers(random(200)).map(() => random(3));
      const other = spliced(list, 3, 4 ** random(4), random, () => random(3));
      const [before, after] = [list, other].map((
        items: readonly unknown[],
      ) => ({
        list: items.toSpliced(random(items.length + 1), 0, { ...kept }),
        record: { ...items, kept: { ...kept } },
      }));
      for (const splicesStrings of [false, true]) {
        const patch = JSON.parse(
          diff(before, after, { splicesStrings }) ?? "{}",
        );
        const got = patched(before, patch, splicesStrings ? shared : undefined);
        assert.equal(text(got), text(after));
        assert.equal(got.record.kept, before!.record.kept);
        assert.equal(got.list.find(isObject), before!.list.find(isObject));
      }
    }
  },
);
