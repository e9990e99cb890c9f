import assert from "node:assert/strict";
import { createActor, createMachine } from "xstate";
import { briefOf } from "../../../src/inspector/recent/brief.ts";
import { Secret } from "../../../src/wire/secret.ts";

Deno.test("a payload hides what the inspector hides, and runs no code", () => {
  const secret = new Secret("sesame");
  const machine = createMachine({ id: "safe", context: { code: "sesame" } });
  const getter = { get: () => assert.fail("a getter ran"), enumerable: true };
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const examples: readonly [unknown, string][] = [
    [secret, "protected"],
    [new Map([["a", new Set([secret])]]), '[["a",[protected]]]'],
    [new Uint8Array(2), "Uint8Array(2 bytes)"],
    [{ $: "bytes", is: "c2VzYW1l" }, "…"],
    [machine, "machine safe"],
    [Object.assign(new Error("no"), { token: "sesame" }), '"no"'],
    [Object.defineProperty({ toJSON: getter.get }, "a", getter), "{}"],
    [
      [1n, null, true, 0.5, new Date(0)],
      "[1n,null,true,0.5,1970-01-01T00:00:00.000Z]",
    ],
    [Array(9).fill(1), "[1,1,1,1,1,1,1,1,…]"],
    [{ type: "inner" }, '{"type":"inner"}'],
    [cycle, "[[[…]]]"],
  ];
  for (const [value, text] of examples) {
    assert.equal(briefOf({ type: "t", value }), `{"value":${text}}`);
  }
  assert.match(briefOf({ a: createActor(machine) }), /^\{"a":actor [^{]+\}$/);
  assert.equal(briefOf(new Proxy({}, { ownKeys: getter.get })), "unreadable");
  assert.equal(briefOf({ type: "t" }), "");
});

Deno.test("a payload is read only up to its limit, and a wide record only once", () => {
  const wide = Object.fromEntries(
    Array.from({ length: 101 }, (_, n) => [`k${n}`, n]),
  );
  const unread = new Proxy({}, { ownKeys: () => assert.fail() });
  assert.match(briefOf({ wide, unread }), /^.{256}…$/);
  assert.equal(briefOf({ wide, id: 7 }), '{"wide":…,"id":7}');
});

Deno.test("a payload keeps the order of its fields, so later texts don't cut off a nested id", () => {
  const text = "x".repeat(80);
  assert.match(
    briefOf({ order: { id: "o-9" }, url: text, agent: text, note: text }),
    /^\{"order":\{"id":"o-9"\},"url"/,
  );
});

Deno.test("texts and numbers that a long list pushes beyond the limit follow the cut", () => {
  const text = "x".repeat(80), lines = Array(8).fill(text);
  const rest = (event: object) => briefOf(event).slice(256);
  assert.equal(
    rest({ tags: [], shop: 1, lines, type: "buy", id: "o-9", more: {}, n: 2n }),
    '…,"id":"o-9","n":2n',
  );
  assert.equal(rest({ lines, a: text, b: text, c: text }).length, 130);
  assert.equal(rest({ a: text, b: text, c: text, id: 7 }), "…");
  // The limit may fall anywhere within the id.
  for (let length = 50; length <= 80; length++) {
    const lines = [text, text, "y".repeat(length)];
    assert.equal(
      briefOf({ lines, id: 12345, z: text }).split("12345").length,
      2,
    );
  }
});

Deno.test("nothing follows the cut of a list, or a payload that is hidden", () => {
  assert.equal(briefOf([Array(8).fill("x".repeat(80)), 7]).length, 257);
  const error = Object.assign(new Error("no"), { request: {}, pin: 1234 });
  assert.equal(briefOf(error), '"no"');
});
