import assert from "node:assert/strict";
import * as fc from "fast-check";
import { createActor, createMachine, fromPromise } from "xstate";
import type { Json } from "../../../src/inspector/watch/frame.ts";
import {
  placeholder,
  wordsOf,
} from "../../../src/inspector/watch/json_placeholder.ts";
import {
  depthMax,
  entriesMax,
  jsonOf,
  totalCharsMax,
} from "../../../src/inspector/watch/json_value.ts";
import { textCharsMax } from "../../../src/inspector/watch/json_placeholder.ts";
import { fromPort, supervisor } from "../../../src/otp/mod.ts";
import { Secret } from "../../../src/wire/secret.ts";

Deno.test("JSON values stay the same", () => {
  const value = { a: [1, "two", null, true, { b: -0.5 }], __proto__x: {} };
  assert.deepEqual(jsonOf(value), value);
});

Deno.test("other values become placeholders", () => {
  const cause = new TypeError("inner", { cause: 12n });
  const trials: [value: unknown, json: unknown][] = [
    [undefined, placeholder("undefined")],
    [NaN, placeholder("NaN")],
    [-Infinity, placeholder("-Infinity")],
    [12n, placeholder("12n")],
    [Symbol("it"), placeholder("Symbol(it)")],
    [function retry() {}, placeholder("function retry")],
    [(() => () => {})(), placeholder("function")],
    [new Date(0), placeholder("1970-01-01T00:00:00.000Z")],
    [new Date(NaN), placeholder("invalid date")],
    [/^a/, placeholder("regular expression ^a")],
    [new Uint8Array(4), placeholder("Uint8Array(4 bytes)")],
    [new Uint16Array(4), placeholder("Uint16Array(8 bytes)")],
    [new ArrayBuffer(4), placeholder("ArrayBuffer(4 bytes)")],
    [new Secret("hush"), "protected"],
    [new WeakMap(), placeholder("WeakMap")],
    [Promise.resolve(), placeholder("Promise")],
    [new Set([1, new Set()]), { "Set(2)": [1, { "Set(0)": [] }] }],
    [
      new Map<unknown, unknown>([["a", 1], [{}, 2], [3, new Map()]]),
      { "Map(3)": { a: 1, "[{}]": 2, "[3]": { "Map(0)": {} } } },
    ],
    [new RangeError("outer", { cause }), {
      error: "RangeError: outer",
      cause: { error: "TypeError: inner", cause: placeholder("12n") },
    }],
    [Object.create(null), {}],
    [new (class Thing {})(), placeholder("Thing")],
    [
      new (class Thing {
        a = 1;
      })(),
      { a: 1 },
    ],
  ];
  for (const [value, json] of trials) assert.deepEqual(jsonOf(value), json);
});

Deno.test("placeholders differ from strings with the same text", () => {
  for (const value of [undefined, NaN, 12n, new Date(0), () => {}]) {
    const words = wordsOf(jsonOf(value));
    assert(words !== undefined);
    assert.equal(jsonOf(words), words);
    assert.equal(wordsOf(words), undefined);
  }
  const plain: readonly Json[] = [
    null,
    1,
    true,
    "$",
    [],
    ["$"],
    {},
    { $: 1 },
    { a: "b" },
  ];
  for (const value of plain) assert.equal(wordsOf(value), undefined);
  assert.equal(wordsOf({ $: "b", a: "b" }), undefined);
});

Deno.test("an actor is shown by its name", () => {
  const actor = createActor(createMachine({}), { id: "lamp" });
  assert.deepEqual(jsonOf({ actor }), {
    actor: placeholder(`actor lamp (${actor.sessionId})`),
  });
});

Deno.test("actor logic is shown by its kind and name", () => {
  const lamp = createMachine({ id: "lamp" });
  const made = { ...fromPromise(() => Promise.resolve()) };
  const strategy = "one_for_one";
  assert.deepEqual(
    jsonOf([
      lamp,
      supervisor({ id: "app", strategy }),
      fromPort(() => ({ [Symbol.dispose]() {} })),
      made,
      createActor(lamp).getSnapshot().machine,
      { transition() {} },
    ]),
    [
      ...["machine lamp", "supervisor app", "port", "promise", "machine lamp"]
        .map(placeholder),
      { transition: placeholder("function transition") },
    ],
  );
});

Deno.test("getters and toJSON are not called", () => {
  let calls = 0;
  const value = {
    get getter() {
      calls++;
      return 1;
    },
    toJSON() {
      calls++;
      return "mine";
    },
  };
  assert.deepEqual(jsonOf(value), {
    getter: placeholder("getter, not called"),
    toJSON: placeholder("function toJSON"),
  });
  assert.equal(calls, 0);
});

Deno.test("cycles are detected, and repeated values are not mistaken for them", () => {
  const twice = { a: 1 };
  const value: Record<string, unknown> = { left: twice, right: twice };
  value["self"] = [value];
  assert.deepEqual(jsonOf(value), {
    left: twice,
    right: twice,
    self: [placeholder("↺")],
  });
});

Deno.test("depth, breadth, strings and the total size are limited", () => {
  let deep: unknown = "bottom";
  for (let at = 0; at < 100_000; at++) deep = { deep };
  assert.equal(JSON.stringify(jsonOf(deep)).split("deep").length - 1, depthMax);

  const wide = jsonOf(Array.from({ length: 1e6 }, (_, at) => at)) as unknown[];
  assert.equal(wide.length, entriesMax + 1);
  assert.deepEqual(wide.at(-1), placeholder(`${1e6 - entriesMax} more`));

  const record = Object.fromEntries(wide.map((_, at) => [`k${at}`, at]));
  assert.deepEqual(
    (jsonOf(record) as Record<string, unknown>)["…"],
    placeholder("1 more"),
  );

  const text = jsonOf("x".repeat(1e6)) as string;
  assert.equal(text.length, textCharsMax + 1);

  const list = Array.from({ length: entriesMax }, () => "y".repeat(1e6));
  const all = JSON.stringify(jsonOf([list, list, list]));
  assert(all.length <= totalCharsMax + 2 * textCharsMax, `${all.length}`);
});

Deno.test("special keys such as __proto__ are preserved", () => {
  const json = jsonOf(JSON.parse('{"__proto__": {"a": 1}, "constructor": 2}'));
  assert.equal(JSON.stringify(json), '{"__proto__":{"a":1},"constructor":2}');
});

Deno.test("huge integers are not converted", () => {
  assert.deepEqual(
    jsonOf(1n << 4_000_000n),
    placeholder("a bigint of more than 256 bits"),
  );
});

const throwing = () => {
  throw new Error("hands off");
};

/** Objects that are difficult to read. */
const nasty = fc.constantFrom<() => unknown>(
  () => new Proxy({}, { ownKeys: throwing }),
  () => new Proxy({}, { getPrototypeOf: throwing }),
  () => new Proxy([1, 2], { getOwnPropertyDescriptor: throwing }),
  () => new Proxy(new Map(), {}),
  () => {
    const { proxy, revoke } = Proxy.revocable([], {});
    revoke();
    return proxy;
  },
  () => Object.defineProperty({}, "a", { get: throwing, enumerable: true }),
  () => Object.defineProperty([1], "0", { get: throwing, enumerable: true }),
  () => new Date(NaN),
  () => Object.create(Date.prototype),
  () => Object.create(Map.prototype, { a: { value: 1, enumerable: true } }),
  () => Object.assign(new Error("e"), { cause: throwing, name: Symbol("n") }),
  () => {
    const error = new Error("loop");
    error.cause = error;
    return error;
  },
  () => new Array(2 ** 32 - 1),
  () => "\ud800\u0000\u202e".repeat(9_999),
  () => Symbol.iterator,
  () => 2n ** 9_999n,
  () => globalThis,
  () => {
    class Endless extends Set<number> {
      override *values(): SetIterator<number> {
        while (true) yield 1;
      }
    }
    return new Endless([1]);
  },
  () => new Int8Array(1_000_000),
  () => new SharedArrayBuffer(8),
  () => ({ sessionId: "x:1", send: throwing, id: Object.create(null) }),
);

Deno.test("any value becomes valid JSON of limited size", async () => {
  const plain = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withNullPrototype: true,
    withSet: true,
    withSparseArray: true,
    withTypedArray: true,
    maxDepth: 4,
  });
  // Created only when needed, because fast-check reads the values that it generates.
  const leaves = fc.oneof(plain.map((value) => () => value), nasty);
  const values = fc.oneof(
    leaves,
    fc.array(leaves, { maxLength: 300 }).map((makes) => () =>
      makes.map((make) => make())
    ),
    fc.dictionary(fc.string(), leaves).map((makes) => () =>
      Object.fromEntries(
        Object.entries(makes).map(([key, make]) => [key, make()]),
      )
    ),
    fc.array(fc.tuple(leaves, leaves)).map((makes) => () =>
      new Map(makes.map(([key, value]) => [key(), value()]))
    ),
  );
  await fc.assert(
    fc.property(values, (make) => {
      const text = JSON.stringify(jsonOf(make()));
      assert.equal(typeof text, "string");
      // An escaped character takes six.
      assert(text.length <= 6 * (totalCharsMax + 2 * textCharsMax));
      JSON.parse(text);
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("each entry of a map has a name of its own, and keeps its place", () => {
  const keys = [2, "2", 1, "[1]", "$", null, "null", 1n, { a: 1 }, { a: 1 }, [
    "x".repeat(99),
  ], new Secret("hunter2")];
  const json = jsonOf(new Map(keys.map((key, at) => [key, at])));
  const entries = Object(JSON.parse(JSON.stringify(json)))["Map(12)"];
  assert.deepEqual(Object.values(entries), [...keys.keys()]);
  assert.deepEqual(Object.keys(entries), [
    ...["[2]", '["2"]', "[1]", '["[1]"]', '["$"]', "[null]", "null", "[1n]"],
    ...[
      '[{"a":1}]',
      '[{"a":1}] (2)',
      `[["${"x".repeat(58)}…]`,
      '["protected"]',
    ],
  ]);
});
