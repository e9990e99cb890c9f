import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { decodeValue } from "../../../src/wire/values/decode.ts";
import { copyPlain, encodeValue } from "../../../src/wire/values/encode.ts";
import { registerClass } from "../../../src/wire/values/classes.ts";

function sent(value: unknown): unknown {
  return decodeValue(encodeValue(value));
}

Deno.test("any value of JavaScript arrives as it was sent", async () => {
  const anything = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
    withSparseArray: false,
    withNullPrototype: false,
    withObjectString: true,
    withUnicodeString: true,
    key: fc.oneof(
      fc.string(),
      fc.constantFrom("$", "is", "toJSON", "__proto__"),
    ),
  } as never);
  await fc.assert(
    fc.property(anything, (value) => {
      assert.deepEqual(sent(value), value);
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("values that JSON would lose or change survive", () => {
  const value = {
    at: new Date(5),
    big: 2n ** 70n,
    nothing: undefined,
    numbers: [-0, NaN, Infinity, -Infinity],
    of: new Map<unknown, unknown>([[{ a: 1 }, new Set([1n])]]),
    like: /a(b)/giu,
    text: "\ud800 and \u{1f600}",
    bytes: new Uint8Array([1, 2, 3]).subarray(1),
    floats: new Float64Array([0.5, -0]),
    room: new ArrayBuffer(3),
    $: "a key that marks other values",
    "": [],
  };
  assert.deepEqual(sent(value), value);
  assert.deepEqual(sent(undefined), undefined);
  assert.equal(`${sent(new Date(NaN))}`, "Invalid Date");
});

Deno.test("values that JSON preserves are written as JSON", () => {
  const value = { type: "add", n: 1, list: [null, true, "text", { a: [] }] };
  assert.equal(encodeValue(value), JSON.stringify(value));
});

Deno.test("an error arrives with its class, cause, stack and own fields", () => {
  const cause = Object.assign(new Error("disk"), {
    code: "ENOSPC",
    retry: () => {},
  });
  const error = sent(new RangeError("sold out", { cause })) as RangeError;
  assert(error instanceof RangeError);
  assert.equal(error.message, "sold out");
  assert.match(error.stack!, /values_test/);
  const { code, message } = error.cause as Error & { code: string };
  assert.deepEqual([code, message], ["ENOSPC", "disk"]);

  class OwnError extends Error {
    override readonly name = "OwnError";
  }
  assert.equal((sent(new OwnError("x")) as Error).name, "OwnError");
  const all = sent(
    new AggregateError([new TypeError("a")], "b"),
  ) as AggregateError;
  assert(all.errors[0] instanceof TypeError);
});

Deno.test("what can't be sent is an error that names the path", () => {
  const cycle: Record<string, unknown> = {};
  cycle.self = [cycle];
  class User {
    name = "ada";
  }
  let deep: unknown = 1;
  for (let i = 0; i < 5_000; i++) deep = [deep];
  const wrong: [unknown, RegExp][] = [
    [
      { post: { tags: ["a", () => 1] } },
      /Cannot send post\.tags\[1\]: it is a function/,
    ],
    [new Map([["a", Symbol("s")]]), /\[0\]\[1\]: it is a symbol/],
    [cycle, /Cannot send self\[0\]: it contains itself/],
    [
      { by: new User() },
      /Cannot send by: it is an instance of User\. Use a plain object/,
    ],
    [{ at: new URLSearchParams("a=1") }, /instance of URLSearchParams/],
    [deep, /nested more than 500 deep/],
    [() => 1, /Cannot send this value/],
  ];
  for (const [value, message] of wrong) {
    assert.throws(() => encodeValue(value), { name: "TypeError", message });
    encodeValue(value, { lenient: true });
  }
});

Deno.test("text that nobody encoded is an error, or harmless", () => {
  const texts = [
    `{"$":"probe_lost"}`,
    `{"$":"bytes","is":["Uint8Array","?"]}`,
    `{"$":"bytes","is":["Float64Array","AAAA"]}`,
    `{"$":"bytes","is":["constructor","AAAA"]}`,
    `{"$":"map","is":5}`,
    `{"$":"regexp","is":["(",""]}`,
    `{"$":"error","is":["constructor","m","",[["__proto__",{"polluted":true}]]]}`,
    `{"$":"object","is":[["__proto__",{"polluted":true}]]}`,
    `{"$":"bigint","is":"x"}`,
    `{"$":"actor","is":["a","b"]}`,
  ];
  for (const text of texts) {
    try {
      const value = decodeValue(text) as Record<string, unknown>;
      assert.equal(value.polluted, undefined);
    } catch (error) {
      assert(
        error instanceof TypeError || error instanceof SyntaxError ||
          error instanceof RangeError,
      );
    }
  }
});

Deno.test("a Buffer stays one, and other subclasses of bytes become their built-in class", () => {
  const text = `{"$":"bytes","is":["Buffer","aGVsbG8="]}`;
  assert.equal(encodeValue(Buffer.from("hello")), text);
  assert.deepEqual(decodeValue(text), Buffer.from("hello"));
  class Samples extends Int16Array {}
  assert.deepEqual(sent(new Samples([1, -2])), new Int16Array([1, -2]));
});

Deno.test("an error leaves out instances, cycles, requests and credentials in headers", () => {
  const request = { method: "GET", headers: { "x-own": "key" } };
  const error = Object.assign(new Error("declined"), {
    authorization: { id: "auth_1", at: new Date(5) },
    client: new (class Client {
      password = "key";
    })(),
    request,
    response: {
      status: 402,
      request,
      headers: { "Set-Cookie": "key", "retry-after": "5" },
    },
  });
  Object.assign(error.response, { error });
  assert.deepEqual(
    { ...sent(error) as object },
    {
      authorization: error.authorization,
      response: { status: 402, headers: { "retry-after": "5" } },
    },
  );
  assert.deepEqual(decodeValue(encodeValue({ request }, { lenient: true })), {
    request,
  });

  const peers = Array.from({ length: 30 }, () => ({}));
  for (const peer of peers) Object.assign(peer, peers);
  assert.ok(
    encodeValue(Object.assign(new Error("mesh"), { peers })).length < 5_000,
  );
});

Deno.test("encoding stops at its limit", async () => {
  for (const leaf of ["x".repeat(100), new Date(0)]) {
    let endless: unknown = leaf;
    for (let i = 0; i < 50; i++) endless = [endless, endless];
    assert.throws(() => encodeValue(endless), RangeError);
    assert.equal(copyPlain(endless), undefined);
  }
  let reads = 0;
  const rows = Array.from({ length: 10_000 }, () => ({
    get id() {
      return ++reads;
    },
  }));
  assert.throws(() => encodeValue(rows, { charsMax: 100 }), /the limit is 100/);
  assert.ok(reads < 50, `${reads} reads`);
  await fc.assert(
    fc.property(
      fc.anything({ withMap: true, withTypedArray: true }),
      (value) => {
        const text = encodeValue(value);
        assert.equal(encodeValue(value, { charsMax: text.length }), text);
        assert.throws(
          () => encodeValue(value, { charsMax: text.length - 1 }),
          RangeError,
        );
      },
    ),
  );
});

Deno.test("instances of registered classes arrive as such", () => {
  class Money {
    constructor(readonly cents: bigint) {}
  }
  class Declined extends Error {
    constructor(readonly amount: Money) {
      super("declined");
    }
  }
  const codec = {
    encode: ({ cents }: Money) => cents,
    decode: (cents: bigint) => new Money(cents),
  };
  registerClass("Money", Money, codec);
  registerClass("Declined", Declined, {
    encode: ({ amount }) => amount,
    decode: (amount) => new Declined(amount),
  });
  const amount = new Money(5n), error = new Declined(amount);
  assert.deepEqual(
    sent(new Map([[amount, error]])),
    new Map([[amount, error]]),
  );
  assert.equal((sent(error) as Error).stack, error.stack);
  const text = encodeValue(amount);
  assert.equal(
    text,
    `{"$":"object","is":[["$","rookery.class"],["name","Money"],["value",{"$":"bigint","is":"5"}]]}`,
  );
  const lookalike = { $: "rookery.class", name: "Money", value: 5n };
  assert.deepEqual(sent(lookalike), lookalike);

  assert.throws(
    () => decodeValue(text.replace("Money", "Euro")),
    /Euro: call registerClass/,
  );
  const unknown = decodeValue(
    encodeValue(error).replace(`"class":["`, `$&Other`),
  );
  assert.equal((unknown as Error).message, "declined");
  class Tip extends Money {}
  assert.throws(
    () => sent({ tip: new Tip(1n) }),
    /tip: it is an instance of Tip/,
  );
  assert.throws(() => registerClass("Money", Tip, codec), /another class/);
  assert.throws(
    () => registerClass("Cash", Money, codec),
    /registered as Money/,
  );
  assert.throws(() => registerClass("Tip", Tip, {} as never), /encode, decode/);
  registerClass("Tip", Tip, { ...codec, encode: () => assert.fail("no") });
  assert.throws(
    () => sent({ tip: new Tip(1n) }),
    /tip: encode\(\) of Tip threw/,
  );
});

Deno.test("the values of Temporal arrive whole, and keep their stored form", () => {
  const { Duration, Instant, PlainDate, ZonedDateTime } = Temporal;
  const day = PlainDate.from("2027-03-01[u-ca=hebrew]");
  const values = [
    ...[day, day.toPlainMonthDay(), day.toPlainYearMonth()],
    ...[day.toPlainDateTime("01:02:03.000000004"), new Temporal.PlainTime(9)],
    Instant.fromEpochNanoseconds(-1n),
    ZonedDateTime.from("2027-10-31T02:30+01:00[Europe/Berlin]"),
    ZonedDateTime.from("1900-01-01T00:00[Africa/Monrovia][u-ca=japanese]"),
    ...[new Duration(), Duration.from({ hours: -30, milliseconds: -1_500 })],
  ];
  for (const value of values) {
    const copy = Object(sent({ value })).value;
    assert.equal(copy.constructor, value.constructor);
    for (const key of ["milliseconds", "epochNanoseconds", "calendarId"]) {
      assert.equal(copy[key], Object(value)[key]);
    }
    assert.equal(String(copy), String(value));
  }
  const stored = (type: string, data: string) =>
    `{"$":"object","is":[["$","rookery.class"],["name","rookery.Temporal.${type}"],["value",${data}]]}`;
  assert.deepEqual(
    [values[5], values[6], values[9]].map((it) => encodeValue(it)),
    [
      stored("Instant", '"1969-12-31T23:59:59.999999999Z"'),
      stored(
        "ZonedDateTime",
        '"2027-10-31T01:30:00Z[Europe/Berlin][u-ca=iso8601]"',
      ),
      stored("Duration", '{"hours":-30,"seconds":0,"milliseconds":-1500}'),
    ],
  );
});

Deno.test("a program's own codec for Temporal comes first, and both forms are read", () => {
  // Other tests of this process may use the real classes.
  class Month {
    readonly [Symbol.toStringTag] = "Temporal.PlainYearMonth";
    toString = () => "2027-03";
  }
  const builtIn = encodeValue(new Month());
  registerClass("Temporal.PlainYearMonth", Month, {
    encode: () => 1,
    decode: () => new Month(),
  });
  assert(sent(new Month()) instanceof Month);
  assert(
    Temporal.PlainYearMonth.from("2027-03").equals(
      decodeValue(builtIn) as never,
    ),
  );
});

Deno.test("a runtime without Temporal says so", () => {
  const text = encodeValue(new Temporal.Duration(1));
  const property = Object.getOwnPropertyDescriptor(globalThis, "Temporal")!;
  Reflect.deleteProperty(globalThis, "Temporal");
  try {
    assert.throws(() => decodeValue(text), /Duration: .* has no Temporal/);
  } finally {
    Object.defineProperty(globalThis, "Temporal", property);
  }
});
