import assert from "node:assert/strict";
import * as fc from "fast-check";
import { concat } from "../../../src/wire/bytes.ts";
import {
  atom,
  BitString,
  decodeTerm,
  type Encodable,
  encodeTerm,
  Float,
  type Term,
  termKey,
  toTerm,
  tuple,
} from "../../../src/wire/etf/mod.ts";
import { noWork } from "./no_work.ts";
import { sendable } from "../../../src/protocol/distribution/sendable.ts";
import { assertBounded } from "../bounded.ts";
import { bytesOf } from "./terms.ts";

/** Encoded keys. Those in one row are equal. */
const rows = [
  ["w<01>a", "d<0001>a", "s<01>a", "v<0001>a"],
  ["w<02>ab"],
  ["w<04>true", "d<0004>true"],
  ["m<00000001>a", "M<00000001 08>a"],
  ["m<00000001>b"],
  [`m<00000040 ${"61".repeat(64)}>`],
  [`m<00000041 ${"61".repeat(65)}>`, `M<00000041 08 ${"61".repeat(65)}>`],
  ["M<00000001 07>a"],
  ["a<01>", "b<00000001>", "n<01 00 01>"],
  ["F<3ff0000000000000>", "c1.00000000000000000000e+00<0000000000>"],
  ["k<0001 01>", "l<00000001>a<01>j"],
  ["h<01>w<01>a", "i<00000001>d<0001>a"],
  [
    "t<00000002>w<01>aa<01>w<01>ba<02>",
    "t<00000002>w<01>ba<02>w<01>aa<01>",
  ],
  ...Array.from({ length: 12 }, (_, i) => [`w<02>k${i.toString(16)}`]),
];
const keys = rows.flatMap((row, i) => row.map((text) => [i, text] as const));

Deno.test("equal keys in a map are refused, whatever their form and the maps before it", async () => {
  const key = fc.constantFrom(...keys);
  const maps = fc.array(fc.array(key, { maxLength: 20 }), { maxLength: 5 });
  let refused = 0;
  await fc.assert(
    fc.property(maps, fc.boolean(), (maps, repeats) => {
      // The keys of the first map are a prefix of all others, as in a list of records.
      const [first = []] = maps;
      const all = repeats
        ? maps.map((map, i) => i === 0 ? map : [...first, ...map])
        : maps;
      const parts = all.map((keys) =>
        concat(
          bytesOf(`t<${keys.length.toString(16).padStart(8, "0")}>`),
          ...keys.map(([, text]) => bytesOf(`${text}j`)),
        )
      );
      const size = all.length.toString(16).padStart(8, "0");
      const list = bytesOf(`<83>l<${size}>`);
      const decoded = decodeTerm(concat(list, ...parts, bytesOf("j")));
      const hasTwins = all.some((keys) =>
        new Set(keys.map(([row]) => row)).size < keys.length
      );
      assert.equal(
        !decoded.ok && decoded.error.code === "duplicate_key",
        hasTwins,
      );
      if (!decoded.ok) return void refused++;
      const made = decoded.value as readonly ReadonlyMap<Term, Term>[];
      for (const [i, map] of made.entries()) {
        const again = all[i]!.map(([, text]) =>
          decodeTerm(bytesOf(`<83>${text}`))
        );
        assert.deepEqual(
          [...map.keys()].map((key) => termKey(key)),
          again.map((key) => key.ok && termKey(key.value)),
        );
      }
    }),
    { seed: 1, numRuns: 2_000 },
  );
  assert(refused > 100 && refused < 1_900, `${refused} refused`);
});

Deno.test("no two maps hide the equal keys of a third one", () => {
  let maps = [""];
  const all = [...maps];
  for (let length = 1; length <= 4; length++) {
    maps = maps.flatMap((map) => [..."abc"].map((key) => map + key));
    all.push(...maps);
  }
  const hasTwins = (map: string) => new Set(map).size < map.length;
  const encoded = new Map(all.map((map) => {
    const keys = [...map].map((key) => `w<01>${key}j`).join("");
    return [map, bytesOf(`t<0000000${map.length}>${keys}`)];
  }));
  const good = all.filter((map) => !hasTwins(map));
  const head = bytesOf("<83>h<03>");
  for (const first of good) {
    for (const second of good) {
      for (const third of all) {
        const three = [first, second, third];
        const maps = three.map((map) => encoded.get(map)!);
        const { ok } = decodeTerm(concat(head, ...maps));
        assert.equal(ok, !hasTwins(third), three.join());
      }
    }
  }
});

Deno.test("keys inside a function are not confused with those of a later map", () => {
  const twins = "t<00000002>w<01>ajw<01>aj";
  const fun = "u<00000001>gw<03>a@b<00000001 00000002 03>w<01>ma<00>a<00>";
  const decode = (text: string) => decodeTerm(bytesOf(text)).ok;
  // Both maps are two levels deep.
  assert.equal(decode(`<83>l<00000001>${fun}${twins}j`), true);
  assert.equal(
    decode(`<83>l<00000002>${fun}${twins}l<00000001>${twins}jj`),
    false,
  );
});

/** Binary keys of `length` bytes that differ only in their first byte. */
function alike(count: number, length: number): readonly Uint8Array[] {
  return Array.from({ length: count }, (_, i) => {
    return new Uint8Array(length).fill(7).with(0, i);
  });
}

Deno.test("keys that are hard to distinguish cost no more than their size", () => {
  for (const count of [8, 16, 17, 32, 33, 200]) {
    for (const length of [2, 64, 65]) {
      const keys = alike(count, length);
      // Each map differs from the previous one in its last key.
      const maps = Array.from(
        { length: 100 },
        (_, i) =>
          new Map<Term, Term>([...keys.map((key) => [key, 1] as const), [
            i,
            1,
          ]]),
      );
      const bytes = encodeTerm(maps);
      const work = noWork();
      assert(decodeTerm(bytes, { work }).ok);
      assertBounded(work, bytes.length, `${count} keys of ${length} bytes`);
    }
  }
});

Deno.test("keys within keys that differ at their end cost no more than their size", () => {
  const maps = Array.from({ length: 100 }, (_, i) => {
    let key: Term = new Uint8Array(1_000).with(999, i);
    for (let depth = 0; depth < 200; depth++) key = new Map([[key, 1]]);
    return key;
  });
  const bytes = encodeTerm(maps);
  const work = noWork();
  assert(decodeTerm(bytes, { work }).ok);
  assertBounded(work, bytes.length, "maps in keys");
});

Deno.test("twenty thousand keys of every kind are decoded, converted and encoded", () => {
  const kinds: readonly ((i: number) => Term)[] = [
    (i) => i,
    (i) => atom(`k${i}`),
    (i) => new Float(i + 0.5),
    (i) => tuple(atom("user"), i),
    (i) => toTerm(`key ${i}`),
  ];
  const map = new Map(
    Array.from({ length: 20_000 }, (_, i) => [kinds[i % 5]!(i), i]),
  );
  const decoded = decodeTerm(encodeTerm(toTerm(map)));
  assert(decoded.ok && decoded.value instanceof Map);
  assert.equal(decoded.value.size, map.size);
});

/** A map that counts its iterations. */
class CountedMap<K, V> extends Map<K, V> {
  static rounds = 0;
  override [Symbol.iterator]() {
    CountedMap.rounds++;
    return super[Symbol.iterator]();
  }
}

Deno.test("maps nested in keys of maps are encoded and converted in one pass", () => {
  for (const work of [encodeTerm, toTerm]) {
    let key: Term = [];
    for (let i = 0; i < 250; i++) {
      key = new CountedMap<Term, Term>([[key, 1], [i, 2]]);
    }
    CountedMap.rounds = 0;
    work(key);
    assert(CountedMap.rounds <= 3 * 250, `${work.name}: ${CountedMap.rounds}`);
  }
});

const cycle: Encodable[] = [];
cycle.push(cycle);
const mistakes: readonly unknown[] = [
  undefined,
  () => 1,
  Symbol("s"),
  new Date(0),
  new Set(),
  // deno-lint-ignore no-sparse-arrays
  [1, , 2],
  2 ** 53,
  NaN,
  "\ud800",
  { "\ud800": 1 },
  new Map([[atom("a"), 1], [atom("a"), 2]]),
  new Map<unknown, number>([["a", 1], [Uint8Array.of(97), 2]]),
  new Map<unknown, number>([[{ a: "b" }, 1], [new Map([["a", "b"]]), 2]]),
  new Map<unknown, number>([[1, 1], [1n, 2]]),
  new Map<unknown, number>([[true, 1], [atom("true"), 2]]),
  new Map<unknown, number>([[cycle, 1], [2, 2]]),
  cycle,
];

Deno.test("a value that can't be encoded can't be converted or sent either", () => {
  for (const mistake of mistakes) {
    for (const value of [mistake, [mistake], { a: mistake }]) {
      for (const work of [encodeTerm, toTerm, sendable]) {
        assert.throws(
          () => work(value as Encodable),
          (error) =>
            error instanceof TypeError ||
            error instanceof RangeError && !/call stack/.test(error.message),
          `${work.name} of ${typeof mistake}`,
        );
      }
    }
  }
});

Deno.test("a message is read once before it is sent", () => {
  let reads = 0;
  const event = {
    get n() {
      return ++reads;
    },
  };
  assert.deepEqual(sendable(event), toTerm({ n: 1 }));
  assert.equal(reads, 1);
});

Deno.test("decoding still works after the buffer of a byte string was transferred", () => {
  const bytes = encodeTerm(["one", "two", new BitString(Uint8Array.of(64), 2)]);
  const first = decodeTerm(bytes);
  assert(first.ok);
  const [one] = first.value as readonly Uint8Array<ArrayBuffer>[];
  structuredClone(one!.buffer, { transfer: [one!.buffer] });
  const again = decodeTerm(bytes);
  assert.deepEqual(again.ok && again.value, [
    new TextEncoder().encode("one"),
    new TextEncoder().encode("two"),
    new BitString(Uint8Array.of(64), 2),
  ]);
});
