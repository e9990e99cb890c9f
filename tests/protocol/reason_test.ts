import assert from "node:assert/strict";
import * as fc from "fast-check";
import { printable, reasonOf } from "../../src/protocol/general/reason.ts";

Deno.test("a reason is the chain of causes on one line", () => {
  const inner = new Error("the cable is out");
  const middle = new TypeError("no link", { cause: inner });
  const outer = new Error("Cannot send", { cause: middle });
  assert.equal(reasonOf(outer), "Cannot send: no link: the cable is out");
});

Deno.test("any thrown value has a reason", () => {
  const hostile = {
    toString(): string {
      throw new Error("gotcha");
    },
  };
  const nameless = Object.defineProperty(new Error(), "message", {
    get: () => {
      throw new Error("gotcha");
    },
  });
  const table: [unknown, string][] = [
    ["text", "text"],
    [42, "42"],
    [null, "null"],
    [undefined, ""],
    [Symbol("s"), "Symbol(s)"],
    [{}, "[object Object]"],
    [Object.create(null), "a thrown object"],
    [hostile, "a thrown object"],
    [nameless, "a thrown object"],
    [new Error("a", { cause: "b" }), "a: b"],
    [new Error("a", { cause: null }), "a: null"],
  ];
  for (const [thrown, reason] of table) assert.equal(reasonOf(thrown), reason);
});

Deno.test("a cycle of causes ends after one round", () => {
  const a = new Error("a");
  const b = new Error("b", { cause: a });
  a.cause = b;
  assert.equal(reasonOf(a), "a: b");
  const self = new Error("self");
  self.cause = self;
  assert.equal(reasonOf(self), "self");
});

Deno.test("a reason includes at most eight causes", () => {
  let error = new Error("0");
  for (let i = 1; i < 100; i++) error = new Error(`${i}`, { cause: error });
  assert.equal(reasonOf(error), "99: 98: 97: 96: 95: 94: 93: 92");
});

Deno.test("control characters are escaped, including bidirectional ones", () => {
  const table: [string, string][] = [
    ["a\rb", "a\\u000db"],
    ["\x1b[2J", "\\u001b[2J"],
    ["\x7f", "\\u007f"],
    ["\x9b2J", "\\u009b2J"],
    ["a\u2028b", "a\\u2028b"],
    ["\u202egnp.exe", "\\u202egnp.exe"],
    ["\u2066x\u2069", "\\u2066x\\u2069"],
    ["\u200f\u200e\u061c", "\\u200f\\u200e\\u061c"],
    ["Grüße, 世界 🦜", "Grüße, 世界 🦜"],
  ];
  for (const [text, shown] of table) {
    assert.equal(printable(text), shown);
    assert.equal(reasonOf(new Error(text)), shown);
  }
});

Deno.test("a reason joins the lines of a message, but a line break in a name is escaped", () => {
  const table: [string, string][] = [
    ["Incompatible:\n- no state a\n- no b", "Incompatible: no state a; no b"],
    ["Not equal:\r\n\r\n\t1 !== 2\r\n", "Not equal: 1 !== 2"],
    ["got\n-1", "got -1"],
  ];
  for (const [text, shown] of table) {
    assert.equal(reasonOf(new Error(text)), shown);
  }
  assert.equal(printable("a\nb"), "a\\u000ab");
});

Deno.test("a reason is one line of at most 500 characters", async () => {
  const text = fc.string({ unit: "binary", maxLength: 1_000 });
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1, maxLength: 5 }), (texts) => {
      const error = texts.reduce<Error | undefined>(
        (cause, message) => new Error(message, { cause }),
        undefined,
      );
      const reason = reasonOf(error);
      assert.ok(reason.length <= 500);
      assert.doesNotMatch(reason, /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u);
    }),
  );
  assert.equal(reasonOf(new Error("x".repeat(10_000_000))).length, 500);
});

Deno.test("a text that is cut within a character stays valid", () => {
  const text = reasonOf(new Error(`${"x".repeat(499)}😀`));
  assert(text.isWellFormed());
  assert(text.length <= 500);
});

Deno.test("errors without a message, and those of libraries that are no Error, still say what failed", () => {
  const refused = new AggregateError([new Error("connect ECONNREFUSED")]);
  const table: [unknown, string][] = [
    [{ status: 503, message: "Unavailable", token: "secret" }, "Unavailable"],
    [{ status: 503 }, "503"],
    [Object.assign(new Error(), { code: "E_CARD" }), "E_CARD"],
    [new RangeError(), "RangeError"],
    [
      new TypeError("fetch failed", { cause: refused }),
      "fetch failed: AggregateError: connect ECONNREFUSED",
    ],
  ];
  for (const [thrown, reason] of table) assert.equal(reasonOf(thrown), reason);
});

Deno.test("a long value doesn't displace the reason before or after it", () => {
  const long = "many words ".repeat(1_000);
  const quoted =
    `name: too long: "${long}"; age: no number: "${long}"; id: missing`;
  assert.match(
    reasonOf(new Error(quoted)),
    /^name: too long: "many .*…[^"]*"; age: no number: ".*"; id: missing$/,
  );
  const cause = new Error("no such file");
  assert.match(
    reasonOf(new Error(`Cannot open ${long}`, { cause })),
    /^Cannot open many .*….*: no such file$/,
  );
});
